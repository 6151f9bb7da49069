package payload

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOf_FillsOnlyFieldsWhoseKeyHasTheirType(t *testing.T) {
	data := map[string]any{"leader": int32(2), "epoch": 7.0, "why": nil, "from": int32(1), "error": io.EOF}
	require.Equal(t, Election{Leader: 2}, Of[Election](data))
	require.Equal(t, Failure{Err: io.EOF}, Of[Failure](data))
	require.Zero(t, Of[Group](nil))
}
