package record_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/partition/record"
)

func TestAddSequence_WrapsAround(t *testing.T) {
	require.EqualValues(t, 0, record.AddSequence(math.MaxInt32, 1))
	require.EqualValues(t, math.MaxInt32, record.AddSequence(math.MaxInt32-1, 1))
	require.EqualValues(t, 4, record.AddSequence(math.MaxInt32-5, 10))
}
