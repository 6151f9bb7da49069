package machine

import (
	"os"

	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// A Disk holds a node's files. It outlives every incarnation of the node.
type Disk interface {
	vfs.FS
	// PowerLoss discards what was not synced, and Wipe discards everything. No
	// incarnation may be running.
	PowerLoss() error
	Wipe() error
}

// MemoryDisk returns a disk in memory, which ends with the cluster. seed determines which unsynced data
// survives a power loss.
func MemoryDisk(seed uint64) Disk { return memoryDisk{vfs.NewMem(seed)} }

type memoryDisk struct{ *vfs.Mem }

func (m memoryDisk) PowerLoss() error { m.Mem.PowerLoss(); return nil }
func (m memoryDisk) Wipe() error      { m.Mem.Wipe(); return nil }

// A directoryDisk is a persistent disk in a subdirectory of a DataDir.
type directoryDisk struct {
	*vfs.Directory
	wipedMarker string // path of the marker file which says that the disk was wiped on purpose
}

func (d *directoryDisk) Wipe() error {
	if err := os.WriteFile(d.wipedMarker, nil, 0o644); err != nil {
		return err
	}
	return d.Directory.Wipe()
}
