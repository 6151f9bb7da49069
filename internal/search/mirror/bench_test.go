//go:build unix

package mirror

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkNodeProject measures all the work on files in a search of 64 runs, for 30,000 files of 7 kB in 5,000
// directories. A search does most of that work while other runs go on.
func BenchmarkNodeProject(b *testing.B) {
	const runs = 64
	b.Chdir(b.TempDir())
	for i := range 30_000 {
		write(b, fmt.Sprintf("node_modules/p%d/d%d/f%d.js", i/30, i%4, i), strings.Repeat("x", 7000))
	}
	for _, parallel := range []int{1, 8, 16} {
		b.Run(fmt.Sprint("parallel=", parallel), func(b *testing.B) {
			before := cpuTime(b)
			for b.Loop() {
				m, err := New(b.Context(), Config{Scratch: b.TempDir(), Copies: 1})
				require.NoError(b, err)
				for range runs / parallel {
					var copies []*Copy
					for range parallel {
						copies = append(copies, acquire(b, m))
					}
					for _, c := range copies {
						require.NoError(b, os.WriteFile(filepath.Join(c.Dir(), "out.log"), nil, 0o666))
						c.Release()
					}
				}
				m.Close()
				m.removers.Wait()
			}
			b.ReportMetric((cpuTime(b)-before).Seconds()/float64(b.N), "cpu-s/op")
		})
	}
}

func cpuTime(b *testing.B) (sum time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var u syscall.Rusage
		require.NoError(b, syscall.Getrusage(who, &u))
		sum += time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	return sum
}
