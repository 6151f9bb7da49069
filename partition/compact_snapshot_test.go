package partition_test

import (
	"fmt"
	"math"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/segment"
)

// twoBatchesPerSegment is the config of diskWithMidSegmentSnapshot.
var twoBatchesPerSegment = partition.Config{Compacted: true, SegmentBytes: 200}

// diskWithMidSegmentSnapshot returns the disk of a log whose segments begin at 0, 2, 4 and 6. Its snapshots are at 4, 5
// and 6, so one lies within a sealed segment, as after a clean shutdown.
func diskWithMidSegmentSnapshot(t *testing.T) *vfs.Mem {
	disk := vfs.NewMem(0)
	l := open(t, disk, twoBatchesPerSegment)
	for i := range 7 {
		_, err := l.AppendAsLeader(batch(fmt.Sprint("a=", i)).Bytes(), 0, now)
		require.NoError(t, err)
		if i == 4 {
			require.NoError(t, l.Checkpoint(now))
		}
	}
	require.NoError(t, l.Sync())
	require.NoError(t, l.Close())
	return disk
}

func snapshotAt(offset int64) string { return segment.FileName(dir, offset, segment.SnapshotSuffix) }

// compactBelowFour compacts the first two segments of diskWithMidSegmentSnapshot, and returns the reopened log.
func compactBelowFour(t *testing.T, disk vfs.FS) *partition.Log {
	t.Helper()
	l := open(t, disk, twoBatchesPerSegment)
	_, err := partition.NewCleaner(1<<20).Compact(l, now, partition.Compaction{Committed: 4})
	require.NoError(t, err)
	point := l.RecoveryPoint()
	l, found := reopen(t, l, disk, twoBatchesPerSegment)
	require.Equal(t, partition.Recovery{LogEndOffset: 7}, found)
	require.Equal(t, []string{"3:a=3", "4:a=4", "5:a=5", "6:a=6"}, recordStrings(t, l))
	require.Equal(t, point, l.RecoveryPoint(), "Open accepts the snapshot")
	return l
}

// A compaction removes the snapshots one by one. After a crash, the next compaction renews the newest remaining one.
func TestACompactionAfterOneThatWasInterrupted(t *testing.T) {
	points := map[int64]bool{}
	for n, finished := 0, false; !finished; n++ {
		disk := diskWithMidSegmentSnapshot(t)
		at := &failingDisk{FS: disk, left: math.MaxInt, err: syscall.EIO}
		l := open(t, at, twoBatchesPerSegment)
		at.left = n
		_, err := partition.NewCleaner(1<<20).Compact(l, now, partition.Compaction{Committed: 4})
		finished = err == nil
		require.NoError(t, l.Close())
		points[compactBelowFour(t, disk).RecoveryPoint()] = true
	}
	require.Equal(t, map[int64]bool{0: true, 4: true, 5: true, 6: true}, points)
}

func TestCompaction_WithDamagedNewestSnapshot(t *testing.T) {
	disk := diskWithMidSegmentSnapshot(t)
	edit(t, disk, snapshotAt(6), func(b []byte) []byte { return b[:len(b)-1] })
	require.EqualValues(t, 5, compactBelowFour(t, disk).RecoveryPoint())
}

// Compactions of earlier versions could leave a snapshot that describes its last segment beyond its own offset.
// Open ignores that snapshot, and must not conclude from it that records are missing.
func TestSnapshot_CheckpointBeyondItsOffsetLosesNoRecords(t *testing.T) {
	disk := diskWithMidSegmentSnapshot(t)
	require.NoError(t, compactBelowFour(t, disk).Close())
	require.NoError(t, disk.Rename(snapshotAt(6), snapshotAt(5)))
	l, found := reopenClosed(t, disk, twoBatchesPerSegment)
	defer l.Close()
	require.Equal(t, partition.Recovery{LogEndOffset: 7}, found)
	require.Equal(t, []string{"3:a=3", "4:a=4", "5:a=5", "6:a=6"}, recordStrings(t, l))
	require.Zero(t, l.RecoveryPoint())
}
