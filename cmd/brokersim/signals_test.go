//go:build unix

package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// startPiped starts a child, and reads its output until these words have come.
func startPiped(t *testing.T, child *exec.Cmd, words string) io.Closer {
	out, err := child.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, child.Start())
	var seen strings.Builder
	for r := bufio.NewReader(out); !strings.HasSuffix(seen.String(), words); {
		b, err := r.ReadByte()
		require.NoError(t, err, &seen)
		seen.WriteByte(b)
	}
	return out
}

func requireCleanExit(t *testing.T, child *exec.Cmd) {
	t.Helper()
	defer time.AfterFunc(30*time.Second, func() { child.Process.Kill() }).Stop()
	require.NoError(t, child.Wait())
}

// large is more than a pipe holds, so a child that prints it blocks until it is read.
var large = strings.Repeat("x", 500_000)

func TestConsume_LeavesItsGroupHoweverItEnds(t *testing.T) {
	c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1),
		brokersim.BrokerConfig("offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0"))
	client := franz.Client(t, c)
	franz.Write(t, client, "orders", large)
	for group, sig := range map[string]os.Signal{"closed-pipe": nil, "hangup": syscall.SIGHUP, "terminate": syscall.SIGTERM} {
		t.Run(group, func(t *testing.T) {
			if sig == syscall.SIGHUP && signal.Ignored(sig) {
				t.Skip("the tests run under nohup")
			}
			t.Parallel()
			child := newChildProcess(t, fmt.Sprintf("consume orders -g %s -b %s", group, c.Addrs()[0]))
			out := startPiped(t, child, "x")
			if sig == nil {
				require.NoError(t, out.Close())
			} else {
				require.NoError(t, child.Process.Signal(sig))
			}
			requireCleanExit(t, child)

			admin := kadm.NewClient(client)
			described, err := admin.DescribeGroups(t.Context(), group)
			require.NoError(t, err)
			require.Empty(t, described[group].Members)
			committed, _ := admin.FetchOffsets(t.Context(), group) // the group may be gone
			require.Empty(t, committed, "the record was not printed whole")
		})
	}
}

func TestUp_EndsWhileItsOutputIsNotRead(t *testing.T) {
	for name, sig := range map[string]os.Signal{"quit": nil, "terminate": syscall.SIGTERM} {
		t.Run(name, func(t *testing.T) {
			child := newChildProcess(t, fmt.Sprintf("up -n 1 --coordinators 1 --listen 127.0.0.1 --port %d", clustertest.FreePorts(t, 1)))
			in, err := child.StdinPipe()
			require.NoError(t, err)
			// The table has a row for each partition, and is more than a pipe holds.
			fmt.Fprintf(in, "topic create %s -p 400\nwatch\n", strings.Repeat("x", 240))
			startPiped(t, child, "unwatch")
			if sig == nil {
				fmt.Fprintln(in, "quit")
			} else {
				require.NoError(t, child.Process.Signal(sig))
			}
			requireCleanExit(t, child)
		})
	}
}
