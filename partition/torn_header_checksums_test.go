package partition_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
)

// Open durably removes a partly written header checksum. Otherwise a power loss could restore it, by chance
// complete, and it would contradict the batches that were written since.
func TestTornHeaderChecksum_IsRemovedDurably(t *testing.T) {
	disk := vfs.NewMem(0) // which loses exactly what was not synced
	l, _, err := partition.Open(disk, "orders-0", partition.Config{})
	require.NoError(t, err)
	require.NoError(t, l.Sync())
	require.NoError(t, l.Close())
	const name = "orders-0/00000000000000000000.milestones"
	whole, err := vfs.ReadFile(disk, name)
	require.NoError(t, err)
	require.Len(t, whole, 12)
	require.NoError(t, vfs.WriteFileSynced(disk, name, append(whole, make([]byte, 11)...)))
	_, _, err = partition.Open(disk, "orders-0", partition.Config{})
	require.NoError(t, err)
	disk.PowerLoss()
	after, err := vfs.ReadFile(disk, name)
	require.NoError(t, err)
	require.Equal(t, whole, after)
}
