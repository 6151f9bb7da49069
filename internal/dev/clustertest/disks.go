package clustertest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// DiskKinds are the disks that a cluster can have.
var DiskKinds = []string{"memory", "files"}

// OnDisks runs f in virtual time on a cluster with disks in memory, and on one whose
// disks are real files.
func OnDisks(t *testing.T, f func(t *testing.T, c *brokertest.C), opts ...brokersim.Option) {
	t.Helper()
	for _, kind := range DiskKinds {
		t.Run(kind, func(t *testing.T) { OnDisk(t, kind, f, opts...) })
	}
}

// OnDisk runs f in virtual time on a cluster with one kind of disk. It runs in parallel with the test's other cases,
// because cases with real files mostly wait for the disk. Only a sample of the cases with real files is run, since
// a broker's logic is the same on both kinds of disk.
func OnDisk(t *testing.T, kind string, f func(t *testing.T, c *brokertest.C), opts ...brokersim.Option) {
	t.Helper()
	t.Parallel()
	if kind == "files" {
		testmain.OneIn(t, 6)
		opts = append(opts, brokersim.DataDir(t.TempDir()))
	}
	brokertest.Virtual(t, func(t *testing.T) { f(t, brokertest.Start(t, opts...)) })
}

// Orders is the topic orders with one partition on three brokers, two of which have to be in sync.
func Orders(cfg ...string) brokersim.Option {
	return brokersim.Topic("orders", 1, 3, append(cfg, "min.insync.replicas=2")...)
}

// SmallSegments is Orders with small segments, so that all kinds of files are written.
func SmallSegments(cfg ...string) brokersim.Option {
	return Orders(append(cfg, "segment.bytes=4000", "index.interval.bytes=200")...)
}

// FlipBit flips one bit of a file, at a fraction of the file's length.
func FlipBit(t testing.TB, disk vfs.FS, name string, where float64) {
	t.Helper()
	f, err := disk.Open(name)
	require.NoError(t, err)
	defer f.Close()
	size, err := f.Size()
	require.NoError(t, err)
	if size == 0 {
		return
	}
	at, b := min(int64(where*float64(size)), size-1), make([]byte, 1)
	_, err = f.ReadAt(b, at)
	require.NoError(t, err)
	b[0] ^= 1
	_, err = f.WriteAt(b, at)
	require.NoError(t, err)
	require.NoError(t, f.Sync())
}
