package bench

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/openfiles"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
)

// BenchmarkAppend compares appends to a log with what the machine allows. as=log is the log itself, and the other
// variants are baselines:
//
//   - as=limit is write(2) of 256 KiB chunks into new files on disk, or, in memory, CRC-32C and one copy of the bytes.
//   - as=call is write(2) of the most that a log can write at once if every appender waits for its batch. It shows
//     how much of the limit is lost to system calls alone.
//   - as=pair has one goroutine that only checksums and copies batches while another one writes them.
//
// An operation is one batch or one write. All variants delete what they have written after every 256 MiB.
func BenchmarkAppend(b *testing.B) {
	for _, size := range []int{1 << 10, 16 << 10} {
		b.Run(fmt.Sprintf("on=disk/batch=%dKiB/appenders=1", size>>10), func(b *testing.B) {
			b.Run("as=log", func(b *testing.B) { appendAlone(b, onDisk(b), size) })
			b.Run("as=call", func(b *testing.B) { rawWritesOf(b, size) })
			b.Run("as=limit", rawWrites)
		})
	}
	b.Run("on=disk/batch=1KiB/appenders=16", func(b *testing.B) {
		b.Run("as=log", func(b *testing.B) { appendTogether(b, onDisk(b), 1<<10, 16) })
		b.Run("as=call", func(b *testing.B) { rawWritesOf(b, 16<<10) })
		b.Run("as=limit", rawWrites)
	})
	b.Run("on=disk/batch=16KiB/appenders=32", func(b *testing.B) {
		b.Run("as=log", func(b *testing.B) { appendTogether(b, onDisk(b), 16<<10, 32) })
		b.Run("as=pair", func(b *testing.B) { writeAsAPair(b, 16<<10) })
		b.Run("as=limit", rawWrites)
	})
	b.Run("on=memory/batch=16KiB/appenders=1", func(b *testing.B) {
		b.Run("as=log", func(b *testing.B) { appendAlone(b, pretouchedMemDisk(b), 16<<10) })
		b.Run("as=limit", func(b *testing.B) {
			to := newRing(b)
			for b.Loop() {
				to.crc()
				to.copy()
			}
		})
	})
}

func onDisk(b *testing.B) vfs.FS {
	dir := b.TempDir()
	disk := vfs.NewDirectory(filepath.Join(dir, "disk"), filepath.Join(dir, "aside"), openfiles.ProcessCache())
	require.NoError(b, disk.Mount())
	return disk
}

// pretouchedMemDisk returns an in-memory disk. It first touches enough memory for the disk's contents and for the
// garbage that awaits collection, because the baseline also copies into memory that causes no page faults.
func pretouchedMemDisk(b *testing.B) vfs.FS {
	var before [][]byte
	for at := 0; at < 3*fileSize; at += 16 << 10 {
		before = append(before, bytes.Repeat([]byte{1}, 16<<10))
	}
	runtime.KeepAlive(before)
	runtime.GC()
	return vfs.NewMem(1)
}

func openEmpty(b *testing.B, disk vfs.FS) *partition.Log {
	l, _, err := partition.Open(disk, "orders-0", partition.Config{})
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, l.Close()) })
	return l
}

// batchOf returns a one-record batch whose total length is size, and a current time that its timestamp is valid for.
func batchOf(size int) ([]byte, time.Time) {
	batch := batchtest.Sized(1, size-(len(batchtest.Sized(1, size))-size))
	return batch, time.UnixMilli(batchtest.Timestamp)
}

func appendAlone(b *testing.B, disk vfs.FS, size int) {
	l := openEmpty(b, disk)
	batch, now := batchOf(size)
	b.SetBytes(int64(len(batch)))
	b.ReportAllocs()
	for b.Loop() {
		if l.Size() > fileSize {
			if err := l.Reset(l.LogEndOffset()); err != nil {
				b.Fatal(err)
			}
		}
		if _, err := l.AppendAsLeader(batch, 0, now); err != nil {
			b.Fatal(err)
		}
	}
	require.EqualValues(b, b.N, l.LogEndOffset())
}

// appendTogether runs concurrent appenders, which share the log's writes. After every fileSize bytes it stops them and
// empties the log.
func appendTogether(b *testing.B, disk vfs.FS, size, appenders int) {
	l := openEmpty(b, disk)
	batch, now := batchOf(size)
	b.SetBytes(int64(len(batch)))
	b.ReportAllocs()
	b.ResetTimer()
	for left := b.N; left > 0; left -= fileSize / size {
		var all sync.WaitGroup
		var begun atomic.Int64
		for range appenders {
			all.Go(func() {
				own := append([]byte(nil), batch...)
				for begun.Add(1) <= int64(min(left, fileSize/size)) {
					if _, err := l.AppendAsLeader(own, 0, now); err != nil {
						b.Error(err)
						return
					}
				}
			})
		}
		all.Wait()
		if err := l.Reset(l.LogEndOffset()); err != nil {
			b.Fatal(err)
		}
	}
	require.EqualValues(b, b.N, l.LogEndOffset())
}

// writeAsAPair checksums and copies batches into one buffer while a second goroutine writes the full buffers.
func writeAsAPair(b *testing.B, size int) {
	w := freshFiles{dir: b.TempDir(), limit: fileSize}
	defer w.close()
	empty, full := make(chan []byte, 3), make(chan []byte, 3)
	for range cap(empty) {
		empty <- make([]byte, 0, rawChunk)
	}
	var writer sync.WaitGroup
	batch, sum := make([]byte, size), uint32(0)
	fill(batch)
	b.SetBytes(int64(size))
	b.ResetTimer()
	writer.Go(func() {
		for chunk := range full {
			if _, err := w.Write(chunk); err != nil {
				b.Error(err)
			}
			empty <- chunk[:0]
		}
	})
	chunk := <-empty
	for range b.N {
		sum ^= crc32.Update(sum, castagnoli, batch)
		if chunk = append(chunk, batch...); len(chunk) == rawChunk {
			full <- chunk
			chunk = <-empty
		}
	}
	full <- chunk
	close(full)
	writer.Wait()
	require.EqualValues(b, b.N*size, w.total)
}
