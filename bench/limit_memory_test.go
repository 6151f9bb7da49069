package bench

import (
	"hash/crc32"
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

// BenchmarkLimitMemory measures the raw speed of memory. of=copy copies 16 KiB at a time into a 256 MiB buffer, which
// exceeds the CPU caches. of=crc is CRC-32C of the same bytes. of=touch writes to newly allocated pages, which shows
// the page-fault cost of a growing heap.
func BenchmarkLimitMemory(b *testing.B) {
	b.Run("of=copy", func(b *testing.B) {
		to := newRing(b)
		for b.Loop() {
			to.copy()
		}
	})
	b.Run("of=crc", func(b *testing.B) {
		to := newRing(b)
		for b.Loop() {
			to.crc()
		}
		require.NotZero(b, to.sum)
	})
	b.Run("of=touch", func(b *testing.B) {
		b.SetBytes(fileSize)
		for b.Loop() {
			b.StopTimer()
			debug.FreeOSMemory()
			b.StartTimer()
			fresh := make([]byte, fileSize)
			for at := 0; at < len(fresh); at += 4 << 10 {
				fresh[at] = 1
			}
		}
	})
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A ring is a circular buffer into which one 16 KiB batch is copied repeatedly.
type ring struct {
	batch, to []byte
	at        int
	sum       uint32
}

func newRing(b *testing.B) *ring {
	r := &ring{batch: make([]byte, 16<<10), to: make([]byte, fileSize)}
	fill(r.batch)
	fill(r.to) // take the page faults before timing
	b.SetBytes(int64(len(r.batch)))
	return r
}

func (r *ring) copy() {
	copy(r.to[r.at:], r.batch)
	r.at = (r.at + len(r.batch)) % len(r.to)
}

func (r *ring) crc() { r.sum ^= crc32.Update(r.sum, castagnoli, r.batch) }
