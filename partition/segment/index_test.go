package segment

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIndexLookup(t *testing.T) {
	var x index
	require.Zero(t, x.floor(5))
	_, ok := x.ceiling(0)
	require.False(t, ok)
	for i := range int32(100) {
		x.add(indexEntry{10 * i, 1000 * i})
	}
	for offset, want := range map[int64]int64{0: 0, 9: 0, 10: 1000, 11: 1000, 989: 98000, 990: 99000, 1 << 40: 99000, -1: 0} {
		require.Equal(t, want, x.floor(offset), offset)
	}
	for offset, want := range map[int64]int64{0: 0, 1: 1000, 10: 1000, 990: 99000} {
		got, ok := x.ceiling(offset)
		require.True(t, ok)
		require.Equal(t, want, got, offset)
	}
	_, ok = x.ceiling(991)
	require.False(t, ok)
	old := x.load()
	x.truncate(50_000)
	x.add(indexEntry{7777, 50_001})
	require.Equal(t, indexEntry{500, 50_000}, old[50], "a reader's old list is unchanged")
	require.Len(t, x.load(), 51)
}
