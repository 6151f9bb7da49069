package datadir

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/base/openfiles"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/sim/machine"
)

// sharedFileCache wraps a test so that its clusters share a cache of open files.
type sharedFileCache struct {
	*testing.T
	files *openfiles.Cache
}

func (f sharedFileCache) Context() context.Context {
	return machine.WithOpenFiles(f.T.Context(), f.files)
}

// logFiles counts the files of logs below a directory, and how many of them this process has open.
func logFiles(t *testing.T, dir string) (all, open int) {
	for _, suffix := range []string{"log", "index", "timeindex", "milestones"} {
		found, err := filepath.Glob(filepath.Join(dir, "broker-*", "*", "*."+suffix))
		require.NoError(t, err)
		all += len(found)
	}
	links, err := filepath.Glob("/proc/self/fd/*")
	require.NoError(t, err)
	for _, l := range links {
		if to, err := os.Readlink(l); err == nil && strings.HasPrefix(to, filepath.Join(dir, "broker-")) {
			open++
		}
	}
	return all, open
}

// The limit on open files does not limit the number of segments or partitions, because only a few files are open at a
// time.
func TestFewOpenFilesAreEnough(t *testing.T) {
	for name, topic := range map[string]brokersim.Option{
		"segments":   brokersim.Topic("orders", 1, 3, "segment.bytes=500"),
		"partitions": brokersim.Topic("orders", 12, 3),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, files := t.TempDir(), openfiles.NewCache(32)
			values := clustertest.Values(strings.Repeat("a record of some length ", 10), 60)
			for round := range 2 { // the directory opens again
				t.Run("", func(t *testing.T) {
					c := brokertest.Start(sharedFileCache{t, files}, brokersim.DataDir(dir), topic)
					clustertest.Produce(t, clustertest.Producer(t, c), values...)
					require.ElementsMatch(t, slices.Repeat(values, round+1), clustertest.Consume(t, c, len(values)*(round+1)))
					all, open := logFiles(t, dir)
					require.GreaterOrEqual(t, all, 70)
					if runtime.GOOS == "linux" {
						require.NotZero(t, open)
						require.LessOrEqual(t, open, 26)
					}
				})
			}
		})
	}
}
