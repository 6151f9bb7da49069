//go:build linux || darwin

package datadir

import (
	"bufio"
	"fmt"
	"hash/crc64"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// A cluster that is killed at any point of its startup can be started again, and has all records that were acknowledged
// before. The test copies the directory repeatedly during each start; each copy is what a kill at that moment would have
// left.
func TestEveryMomentOfAStartCanBeKilled(t *testing.T) {
	pause, tried := 20*time.Millisecond, 1
	if testmain.FullRun() {
		pause, tried = 0, 10
	}
	dir := t.TempDir()
	var acked []string
	rng := testmain.Rand(t)
	for _, start := range []string{"the first", "after a kill", "after a clean stop"} {
		if start == "after a clean stop" {
			withCluster(t, dir, func(*testing.T, *brokertest.C) {}, clustertest.Orders())
		}
		dirCopies, more := captureStartup(t, dir, pause)
		t.Logf("%s start: %d moments", start, len(dirCopies))
		rng.Shuffle(len(dirCopies), func(i, j int) { dirCopies[i], dirCopies[j] = dirCopies[j], dirCopies[i] })
		for _, moment := range dirCopies[:min(tried, len(dirCopies))] {
			t.Run(start+"/"+filepath.Base(moment), func(t *testing.T) {
				withCluster(t, moment, func(t *testing.T, c *brokertest.C) {
					clustertest.Produce(t, clustertest.Producer(t, c), "next")
					kept := 0
					for _, value := range clustertest.Consume(t, c, int(c.Partition("orders", 0).HighWatermark)) {
						if kept < len(acked) && value == acked[kept] {
							kept++
						}
					}
					require.Equal(t, len(acked), kept, "of %v", acked)
				}, clustertest.Orders())
			})
		}
		acked = append(acked, more...)
	}
}

// captureStartup starts the child process and kills it after its first acks. Until then it repeatedly suspends the
// process, and copies the directory if it has changed.
func captureStartup(t *testing.T, dir string, pause time.Duration) (dirCopies, acked []string) {
	t.Helper()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestChildProcess$")
	child.Env = append(os.Environ(), childDir+"="+dir)
	out, err := child.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, child.Start())
	lines := make(chan string, 10_000)
	go func() {
		defer close(lines)
		for all := bufio.NewScanner(out); all.Scan(); {
			lines <- all.Text()
		}
	}()
	copies, last := t.TempDir(), uint64(0)
	for len(lines) == 0 {
		require.NoError(t, syscall.Kill(child.Process.Pid, syscall.SIGSTOP))
		var status syscall.WaitStatus
		_, err := syscall.Wait4(child.Process.Pid, &status, syscall.WUNTRACED, nil)
		require.NoError(t, err)
		require.True(t, status.Stopped())
		if checksum := checksumDir(t, dir); checksum != last {
			last = checksum
			dirCopies = append(dirCopies, filepath.Join(copies, fmt.Sprint(len(dirCopies))))
			require.NoError(t, os.CopyFS(dirCopies[len(dirCopies)-1], os.DirFS(dir)))
		}
		require.NoError(t, syscall.Kill(child.Process.Pid, syscall.SIGCONT))
		time.Sleep(pause)
	}
	require.NoError(t, child.Process.Kill())
	for line := range lines {
		if value, ok := strings.CutPrefix(line, "acked "); ok {
			acked = append(acked, value)
		}
	}
	require.Error(t, child.Wait())
	return dirCopies, acked
}

// checksumDir returns a checksum of all names and contents in a directory.
func checksumDir(t *testing.T, dir string) uint64 {
	sum := crc64.New(crc64.MakeTable(crc64.ECMA))
	require.NoError(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		fmt.Fprintln(sum, path)
		if err != nil || e.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		sum.Write(content)
		return err
	}))
	return sum.Sum64()
}
