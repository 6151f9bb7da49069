package partition_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
)

func TestATailWaitsForItsUsualReadersButNotForEver(t *testing.T) {
	tails := partition.NewTailBudget(1 << 30)
	l, _, err := partition.Open(copyingDisk{vfs.NewMem(1)}, dir, partition.Config{SegmentBytes: 1 << 30, Tails: tails})
	require.NoError(t, err)
	defer l.Close()
	lent := func(offset int64) bool {
		spans, ok := l.Lend(nil, offset, offset+1, 1<<20, true)
		for _, s := range spans {
			s.GiveBack()
		}
		return ok
	}
	batch := batchtest.Spec{Records: []batchtest.Record{{Value: make([]byte, 250_000)}}}.Bytes()
	write := func(batches, readers int) {
		for range batches {
			info, err := l.AppendAsLeader(slices.Clone(batch), 1, now)
			require.NoError(t, err)
			for range readers {
				require.True(t, lent(info.BaseOffset))
			}
			require.Less(t, tails.Used(), int64(9<<20))
		}
	}
	write(10, 2)
	require.Less(t, tails.Used(), int64(1<<20), "both keep up")
	write(20, 1)
	require.True(t, lent(10), "the second is 5 MB behind")
	write(20, 1)
	require.Less(t, tails.Used(), int64(1<<20), "the tail no longer waits for the second reader")
}

// A copyingDisk shares no memory with the log, like a real disk.
type copyingDisk struct{ vfs.FS }

func (d copyingDisk) Create(name string) (vfs.File, error) {
	f, err := d.FS.Create(name)
	return struct{ vfs.File }{f}, err
}
