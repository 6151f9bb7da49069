package peers

import (
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A heap is the state of the process's memory when a load starts. The first access to a new page causes a page fault,
// which costs several times as much as the write and can dominate the result. So new and used heaps are measured
// separately. A load must fit into the touched pages, or its result depends on the benchmarks that ran before it.
type heap string

const (
	newHeap   heap = "new"    // every page is touched for the first time, as in a short go test
	usedHeap  heap = "used"   // the process has already touched 2 GiB
	smallHeap heap = "little" // the process has already touched 128 MiB, enough for one record at a time
)

// prepare brings the heap into this state. It first syncs all dirty pages to disk, because the kernel throttles
// writers once a tenth of the memory is dirty.
func (h heap) prepare() {
	syscall.Sync()
	if h == newHeap {
		debug.FreeOSMemory()
		return
	}
	const chunk, page = 16 << 20, 4 << 10
	held := make([][]byte, 128)
	if h == smallHeap {
		held = held[:8]
	}
	for i := range held {
		held[i] = make([]byte, chunk)
		for at := 0; at < chunk; at += page {
			held[i][at] = 1
		}
	}
	runtime.KeepAlive(held)
	clear(held)
	runtime.GC()
}

// touchPageCache writes and deletes a file that is larger than three copies of load bytes. The first use of a page
// is as expensive in the page cache as in the heap, and should not be timed.
func touchPageCache(b *testing.B, load int) {
	f, err := os.Create(filepath.Join(b.TempDir(), "touched"))
	require.NoError(b, err)
	defer os.Remove(f.Name())
	defer f.Close()
	chunk := make([]byte, 1<<20)
	for range 4 * load / len(chunk) {
		_, err := f.Write(chunk)
		require.NoError(b, err)
	}
}

// cpuTime returns the CPU time that the process has used on all cores, with server and client
// together.
func cpuTime(tb testing.TB) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		tb.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
