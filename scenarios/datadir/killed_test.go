package datadir

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

func portOf(t *testing.T, addr string) int {
	t.Helper()
	_, text, err := net.SplitHostPort(addr)
	require.NoError(t, err)
	port, err := strconv.Atoi(text)
	require.NoError(t, err)
	return port
}

// childDir names the directory that a child process of the test below is to use.
const childDir = "BROKERSIM_TEST_CHILD_DIR"

// TestChildProcess is not a test: it is the work of the process that the tests below
// kill. It prints the number of each record when the record is acknowledged, for ever.
func TestChildProcess(t *testing.T) {
	dir := os.Getenv(childDir)
	if dir == "" {
		t.Skip("it is started by TestProcessKilled")
	}
	c, err := brokersim.New(context.Background(), brokersim.DataDir(dir), clustertest.Orders())
	require.NoError(t, err)
	cl, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"), kgo.ProducerLinger(0))
	require.NoError(t, err)
	for i := 0; ; i++ {
		cl.Produce(context.Background(), kgo.StringRecord(strconv.Itoa(i)), func(r *kgo.Record, err error) {
			if err == nil {
				fmt.Printf("acked %s\n", r.Value)
			}
		})
		if i%10 == 0 {
			require.NoError(t, cl.Flush(context.Background()))
		}
	}
}

// A process that is killed while it writes cluster.json leaves an incomplete cluster.json.tmp, which must not prevent
// the next start.
func TestProcessKilledBeforeItBegan(t *testing.T) {
	dir := t.TempDir()
	for _, left := range []string{".lock", "cluster.json.tmp"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, left), nil, 0o644))
	}
	withCluster(t, dir, func(t *testing.T, c *brokertest.C) { c.Must(brokersim.FullISR()) })
	require.NoFileExists(t, filepath.Join(dir, "cluster.json.tmp"))
}

// killAfter starts the child process and kills it without a warning after n acks.
func killAfter(t *testing.T, dir string, n int, meanwhile func()) (acked []string) {
	t.Helper()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestChildProcess$")
	child.Env = append(os.Environ(), childDir+"="+dir)
	child.Stderr = os.Stderr
	out, err := child.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, child.Start())
	lines := bufio.NewScanner(out)
	for lines.Scan() {
		var value string
		if _, err := fmt.Sscanf(lines.Text(), "acked %s", &value); err != nil {
			continue
		}
		if acked = append(acked, value); len(acked) == n {
			meanwhile()
			require.NoError(t, child.Process.Kill())
		}
	}
	require.Error(t, child.Wait(), "it was killed")
	require.GreaterOrEqual(t, len(acked), n)
	return acked
}

// The process is killed in the middle of its work, twice. Every acknowledged
// record is there, and the partition comes back without an unclean election.
func TestProcessKilled(t *testing.T) {
	dir := t.TempDir()
	for range 2 {
		acked := killAfter(t, dir, 100, func() {
			_, err := brokersim.New(t.Context(), brokersim.DataDir(dir))
			require.ErrorContains(t, err, "it is in use by another cluster")
		})
		withCluster(t, dir, func(t *testing.T, c *brokertest.C) {
			high := c.Partition("orders", 0).HighWatermark
			read := map[string]bool{}
			for _, v := range clustertest.Consume(t, c, int(high)) {
				read[v] = true
			}
			for _, v := range acked {
				require.True(t, read[v], "record %s was acknowledged and is lost", v)
			}
			for _, e := range clustertest.Events(t, c) {
				require.False(t, e.Kind == event.LeaderElected && e.Data["unclean"] == true, "%v", e)
			}
		}, clustertest.Orders())
	}
}
