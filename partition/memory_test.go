package partition_test

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
)

func TestALogKeepsNothingThatItsRecoveryRead(t *testing.T) {
	const logs, size = 16, 256 << 10
	live := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	disk := vfs.NewMem(0)
	l := open(t, disk, partition.Config{})
	appendTo(t, l, 1, strings.Repeat("x", size))
	require.NoError(t, l.Close())

	before, all := live(), make([]*partition.Log, logs)
	for i := range all {
		all[i] = open(t, disk, partition.Config{})
	}
	require.Less(t, (live()-before)/logs, int64(size/8), "bytes for each log")
	runtime.KeepAlive(all)
}

func TestLogsShareTheirDecompressors(t *testing.T) {
	const logs, size = 64, 64 << 10
	batch := batchtest.Spec{Records: batchtest.Values(strings.Repeat("x", size)), Codec: codec.ZSTD}.Bytes()
	allocated := func(commons *partition.SharedResources) uint64 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for range logs {
			_, err := open(t, vfs.NewMem(0), partition.Config{Commons: commons}).AppendAsLeader(batch, 1, time.Now())
			require.NoError(t, err)
		}
		runtime.ReadMemStats(&after)
		return (after.TotalAlloc - before.TotalAlloc) / logs
	}
	shared, own := allocated(new(partition.SharedResources)), allocated(nil)
	t.Logf("bytes for each log: %d shared, %d alone", shared, own)
	require.Less(t, shared+size/2, own) // under the race detector, sync.Pool drops a quarter of its items
}
