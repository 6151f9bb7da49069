package partition

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAssignEpoch(t *testing.T) {
	e := epochStarts{{1, 0}, {3, 10}, {4, 20}}
	for name, c := range map[string]struct {
		epoch  int32
		offset int64
		want   epochStarts
	}{
		"the next epoch":                           {5, 30, epochStarts{{1, 0}, {3, 10}, {4, 20}, {5, 30}}},
		"the latest epoch again":                   {4, 25, e},
		"the latest epoch at an earlier offset":    {4, 15, epochStarts{{1, 0}, {3, 10}, {4, 15}}},
		"an epoch that replaces an empty epoch":    {6, 20, epochStarts{{1, 0}, {3, 10}, {6, 20}}},
		"an epoch that starts before older epochs": {6, 5, epochStarts{{1, 0}, {6, 5}}},
		"an older epoch":                           {2, 30, epochStarts{{1, 0}, {2, 30}}},
		"none":                                     {-1, 30, e},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, c.want, e.assign(c.epoch, c.offset))
			require.Equal(t, epochStarts{{1, 0}, {3, 10}, {4, 20}}, e, "a published list stays as it is")
		})
	}
}

func TestTruncateEpochs(t *testing.T) {
	e := epochStarts{{1, 0}, {3, 10}, {4, 20}}
	for offset, want := range map[int64]epochStarts{25: e, 21: e, 20: e[:2], 11: e[:2], 10: e[:1], 1: e[:1], 0: {}} {
		require.Equal(t, want, e.truncateFromEnd(offset), offset)
	}
	for offset, want := range map[int64]epochStarts{
		0: e, 5: {{1, 5}, {3, 10}, {4, 20}}, 10: {{3, 10}, {4, 20}}, 15: {{3, 15}, {4, 20}}, 20: {{4, 20}}, 99: {{4, 99}},
	} {
		require.Equal(t, want, e.truncateFromStart(offset), offset)
	}
	require.Empty(t, epochStarts(nil).truncateFromStart(7))
	require.Equal(t, epochStarts{{2, 9}}, epochStarts{{2, 9}}.truncateFromStart(5))
}

func TestEndOffsetForEpoch(t *testing.T) {
	e := epochStarts{{2, 5}, {3, 10}, {6, 20}}
	for epoch, want := range map[int32]EpochEnd{
		-1: {-1, -1},
		0:  {0, 5}, // below the first: an epoch that old has nothing at or above 5
		1:  {1, 5},
		2:  {2, 10},
		3:  {3, 20},
		4:  {3, 20}, // the largest epoch below 4
		5:  {3, 20},
		6:  {6, 33},
		7:  {-1, -1},

		math.MaxInt32: {-1, -1},
	} {
		require.Equal(t, want, e.endOffsetFor(epoch, 33), epoch)
	}
	require.Equal(t, UndefinedEpochEnd, epochStarts(nil).endOffsetFor(0, 0))
}

func FuzzEpochCheckpoint(f *testing.F) {
	f.Add([]byte("0\n2\n1 0\n5 10\n"))
	f.Add([]byte("0\n0\n"))
	f.Add([]byte("0\n1\n-1 0\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if e := decodeEpochs(b); e != nil {
			require.Equal(t, e, decodeEpochs(encodeEpochs(e)))
		}
	})
}
