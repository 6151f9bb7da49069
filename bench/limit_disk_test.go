package bench

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// BenchmarkLimitDisk measures the raw speed of the disk, as a baseline for other benchmarks of the same run.
//
// of=write is write(2) of 256 KiB chunks into new files, which measures the page cache, not the device. of=fsync
// writes and syncs 4 KiB. of=read is read(2) of 1 MiB chunks of a file that was just written.
func BenchmarkLimitDisk(b *testing.B) {
	b.Run("of=write", rawWrites)
	b.Run("of=fsync", rawFsyncs)
	b.Run("of=read", rawReads)
}

const (
	rawChunk = 256 << 10
	fileSize = 256 << 20 // the size at which a new file is started
)

func rawWrites(b *testing.B) { rawWritesOf(b, rawChunk) }

func rawWritesOf(b *testing.B, size int) {
	w := freshFiles{dir: b.TempDir(), limit: fileSize}
	defer w.close()
	chunk := make([]byte, size)
	fill(chunk)
	b.SetBytes(int64(size))
	for b.Loop() {
		if _, err := w.Write(chunk); err != nil {
			b.Fatal(err)
		}
	}
	require.EqualValues(b, b.N*size, w.total)
}

func rawFsyncs(b *testing.B) {
	f, err := os.Create(filepath.Join(b.TempDir(), "synced"))
	require.NoError(b, err)
	defer f.Close()
	block := make([]byte, 4<<10)
	for b.Loop() {
		if _, err := f.Write(block); err != nil {
			b.Fatal(err)
		}
		if err := f.Sync(); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "fsyncs/s")
}

func rawReads(b *testing.B) {
	w := freshFiles{dir: b.TempDir(), limit: 1 << 40}
	defer w.close()
	chunk := make([]byte, 1<<20)
	fill(chunk)
	for range fileSize / len(chunk) {
		_, err := w.Write(chunk)
		require.NoError(b, err)
	}
	b.SetBytes(int64(len(chunk)))
	at, sum := int64(0), int64(0)
	for b.Loop() {
		n, err := w.file.ReadAt(chunk, at)
		if err != nil {
			b.Fatal(err)
		}
		sum += int64(n)
		at = (at + int64(n)) % fileSize
	}
	require.EqualValues(b, b.N*len(chunk), sum)
}

// freshFiles writes a sequence of files of limit bytes each. It deletes each full file, so that writeback of the page
// cache does not affect the result.
type freshFiles struct {
	dir          string
	limit        int64
	file         *os.File
	total, since int64
}

func (f *freshFiles) Write(p []byte) (int, error) {
	if f.file == nil || f.since+int64(len(p)) > f.limit {
		if err := f.next(); err != nil {
			return 0, err
		}
	}
	n, err := f.file.Write(p)
	f.total += int64(n)
	f.since += int64(n)
	return n, err
}

func (f *freshFiles) next() (err error) {
	f.close()
	f.since = 0
	f.file, err = os.CreateTemp(f.dir, "raw")
	return err
}

func (f *freshFiles) close() {
	if f.file != nil {
		f.file.Close()
		os.Remove(f.file.Name())
	}
}

// fill fills p with bytes that are not all the same.
func fill(p []byte) {
	for i := range p {
		p[i] = byte(uint64(i) * 2654435761 >> 7)
	}
}
