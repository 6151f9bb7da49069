package partition_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
)

// The producer state holds only uncommitted batches, which are truncated after a compaction. The compaction must
// have kept the producer's last committed batch, so that its sequence can continue.
func TestCompaction_KeepsLastCommittedBatchMissingFromProducerState(t *testing.T) {
	for name, lost := range map[string][]batchtest.Producer{
		"five batches": {{Sequence: 2}, {Sequence: 3}, {Sequence: 4}, {Sequence: 5}, {Sequence: 6}},
		"a new epoch":  {{Epoch: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			l, _, err := partition.Open(vfs.NewMem(1), dir, partition.Config{SegmentBytes: 250, Compacted: true})
			require.NoError(t, err)
			defer l.Close()
			write := func(key string, p *batchtest.Producer) {
				records := []batchtest.Record{{Key: []byte(key), Value: []byte("x"), Timestamp: now.UnixMilli()}}
				_, err := l.AppendAsLeader(batchtest.Spec{Producer: p, Records: records}.Bytes(), 0, now)
				require.NoError(t, err)
			}
			write("a", &batchtest.Producer{})
			write("b", &batchtest.Producer{Sequence: 1})
			write("b", nil)
			for _, p := range lost {
				write("c", &p)
			}
			for range 3 {
				write("d", nil)
			}
			done, err := partition.NewCleaner(1<<20).Compact(l, now, partition.Compaction{Committed: 3})
			require.NoError(t, err)
			require.EqualValues(t, 3, done.To)
			_, err = l.Truncate(3)
			require.NoError(t, err)
			write("c", &batchtest.Producer{Sequence: 2})
		})
	}
}

// The newest marker has a producer's epochs. While it may still be truncated, the one before it has to stay.
func TestAProducersLastCommittedMarkerStays(t *testing.T) {
	for committed, left := range map[int64][]int64{3: {0, 1, 2, 3}, 4: {0, 2, 3}} {
		l := logFromScript(t, vfs.NewMem(0), "a=1 1:abort b=1 | 1:abort")
		for _, ms := range []int64{0, 1000} {
			_, err := partition.NewCleaner(1<<20).Compact(l, later(ms), partition.Compaction{Committed: committed, DeleteRetention: time.Second})
			require.NoError(t, err)
		}
		require.Equal(t, left, offsetsIn(t, l), "committed up to %d", committed)
	}
}
