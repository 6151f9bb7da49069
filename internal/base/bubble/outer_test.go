package bubble

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestIsOuterTest(t *testing.T) {
	require.False(t, IsOuterTest(t))
	synctest.Test(t, func(inner *testing.T) {
		require.True(inner, IsOuterTest(t))
		require.False(inner, IsOuterTest(inner))
		require.False(inner, IsOuterTest(struct{ testing.TB }{inner}))
	})
}
