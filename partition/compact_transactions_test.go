package partition_test

import (
	"math"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
)

func TestCompactionOfTransactions(t *testing.T) {
	for name, c := range map[string]struct {
		script      string
		keepMarkers bool
		first, then []int64 // the offsets that are left before and after delete.retention.ms
		consumed    string
		files       int // .txnindex
	}{
		"it stops at the last stable offset": {
			script: "a=1 a=2 | 1:a=3 a=4 a=5 | z=1",
			first:  []int64{1, 2, 3, 4, 5}, then: []int64{1, 2, 3, 4, 5}, consumed: "a=2",
		},
		"aborted records replace nothing and are removed before their marker": {
			script: "a=1 1:a=2 | 1:abort 1:b=1 1:commit | z=1",
			first:  []int64{0, 2, 3, 4, 5}, then: []int64{0, 3, 4, 5}, consumed: "a=1 b=1 z=1",
		},
		"the marker may be in the active segment": {
			script: "a=1 1:a=2 | 1:abort",
			first:  []int64{0, 2}, then: []int64{0, 2}, consumed: "a=1", files: 1,
		},
		"a marker stays with its records": {
			script: "a=1 1:a=2 1:commit 1:b=1 1:commit 1:b=2 1:commit | z=1",
			first:  []int64{1, 2, 4, 5, 6, 7}, then: []int64{1, 2, 5, 6, 7}, consumed: "a=2 b=2 z=1",
		},
		"a marker stays with the header that begins an epoch": {
			script: "1:a=1 1:abort 1:b=1 1:commit | z=1",
			first:  []int64{1, 2, 3, 4}, then: []int64{1, 2, 3, 4}, consumed: "b=1 z=1", files: 1,
		},
		"a committed tombstone expires, a producer's last marker does not": {
			script: "a=1 1:a! 1:commit b=1 | z=1",
			first:  []int64{1, 2, 3, 4}, then: []int64{2, 3, 4}, consumed: "b=1 z=1",
		},
		"markers stay for a replica that is behind": {
			script: "a=1 1:a=2 1:abort 1:b=1 1:commit | z=1", keepMarkers: true,
			first: []int64{0, 2, 3, 4, 5}, then: []int64{0, 2, 3, 4, 5}, consumed: "a=1 b=1 z=1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			disk := vfs.NewMem(0)
			l := logFromScript(t, disk, c.script)
			how := partition.Compaction{DeleteRetention: time.Second, KeepMarkers: c.keepMarkers}
			for _, ms := range []int64{0, 999} {
				compact(t, l, later(ms), how)
				require.Equal(t, c.first, offsetsIn(t, l))
			}
			compact(t, l, later(1000), how)
			require.Equal(t, c.then, offsetsIn(t, l))
			require.Equal(t, c.consumed, consumed(t, l))

			disk.PowerLoss()
			l, _ = reopen(t, l, disk, partition.Config{})
			require.Positive(t, l.RecoveryPoint(), "the snapshot fits the files")
			require.Equal(t, c.then, offsetsIn(t, l), "the markers that the compaction relied on are durable")
			require.Equal(t, c.consumed, consumed(t, l))
			require.NoError(t, l.Sync())
			require.Len(t, abortedFiles(t, disk), c.files)
		})
	}
}

func TestWithAborted_RetriesAfterConcurrentCompaction(t *testing.T) {
	l := logFromScript(t, vfs.NewMem(0), "a=1 1:a=2 1:abort | z=1")
	var reads [][]int64
	aborted := l.WithAborted(0, func() int64 {
		if reads = append(reads, offsetsIn(t, l)); len(reads) == 1 {
			compact(t, l, now, partition.Compaction{})
		}
		return l.LogEndOffset()
	})
	require.Equal(t, [][]int64{{0, 1, 2, 3}, {0, 2, 3}}, reads)
	require.Empty(t, aborted)
}

func TestCompaction_CrashNeverExposesAbortedRecords(t *testing.T) {
	for operations, done := 0, false; !done; operations++ {
		disk := vfs.NewMem(uint64(operations))
		failing := &failingDisk{FS: disk, left: math.MaxInt, err: syscall.EIO}
		l := logFromScript(t, failing, "1:a=1 b=1 2:b=2 3:b=3 | 1:abort 1:c=1 2:abort | 3:abort 1:commit 2:commit | z=1")
		require.NoError(t, l.Sync())
		l.SetConfig(partition.Config{SegmentBytes: 480}) // the second and the third become one
		failing.left = operations
		_, err := partition.NewCleaner(1000).Compact(l, now, partition.Compaction{Committed: l.LogEndOffset()})
		done = err == nil
		killed := cloneDir(t, disk, func(string) bool { return true })
		disk.PowerLoss()
		for _, disk := range []vfs.FS{killed, disk} {
			require.Equal(t, "b=1 c=1 z=1", consumed(t, open(t, disk, partition.Config{})), "after %d operations", operations)
		}
	}
}
