package partition_test

import (
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
)

// The new segment is closed while it gets its final name. A read that arrives meanwhile waits, and
// succeeds even if the rename fails.
func TestCompaction_AReadWaitsForTheRenameOfItsSegment(t *testing.T) {
	for _, failure := range []error{nil, syscall.EIO} {
		synctest.Test(t, func(t *testing.T) {
			disk, faults := vfs.NewMem(0), new(vfs.Faults)
			disk.ImitateWindows(func(err error) { t.Error(err) })
			require.NoError(t, logWithObsoleteSegments(t, disk).Close())
			l := open(t, vfs.WithFaults(disk, faults), partition.Config{})
			held, release := faults.Hold(vfs.OpRename, "*.log.swap")
			faults.Fail(vfs.OpRename, "*.log.swap", failure)
			compacted, read := make(chan error), make(chan []string)
			go func() {
				_, err := partition.NewCleaner(1<<20).Compact(l, now, partition.Compaction{Committed: 11})
				compacted <- err
			}()
			<-held
			go func() { read <- recordStrings(t, l) }()
			synctest.Wait()
			release()
			require.Equal(t, []string{"6:c=1", "8:a=4", "9:b=5", "10:z=1"}, <-read)
			require.ErrorIs(t, <-compacted, failure)
			require.NoError(t, l.Close())
			require.Zero(t, disk.OpenFiles())
		})
	}
}
