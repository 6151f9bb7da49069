package nodes

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/openfiles"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/sim/machine"
	"github.com/brokersim/brokersim/wire"
)

// New fails before it starts anything if the limit on open files is too low for the cluster.
func TestTooFewOpenFilesAreRefused(t *testing.T) {
	few := machine.WithOpenFiles(t.Context(), openfiles.NewCache(24))
	_, err := brokersim.New(few, brokersim.DataDir(t.TempDir()))
	require.EqualError(t, err, "brokersim: this process may open 24 files, and this cluster needs at least 28: raise the limit, see ulimit -n")
	c, err := brokersim.New(few)
	require.NoError(t, err, "in memory it needs sockets alone")
	require.NoError(t, c.Close())
}

// A node that runs out of file descriptors names the limit in its error.
func TestANodeThatRunsOutOfFilesNamesTheLimit(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, clustertest.Orders())
		reason := fmt.Sprintf("too many open files: this process may open %d: raise the limit, see ulimit -n", openfiles.Limit())
		c.Broker(1).Disk().Fail(syscall.EMFILE)
		c.CreateTopic("payments", 1, 3)
		clustertest.RequireFailed(t, c, c.Broker(1), reason)
		require.ErrorContains(t, c.Broker(1).Start(), reason)
	})
}

const childLimit = "BROKERSIM_TEST_CHILD_LIMIT"

// TestChildWithFewFiles is not a test: it is the process that the test below connects to. It prints its
// address, and then each event that says that clients wait.
func TestChildWithFewFiles(t *testing.T) {
	if os.Getenv(childLimit) == "" {
		t.Skip("it is started by TestClientsWaitAtTheLimitOfOpenFiles")
	}
	c, err := brokersim.New(t.Context(), brokersim.Brokers(1))
	require.NoError(t, err)
	defer c.Close()
	fmt.Println("address", c.Addrs()[0])
	go func() {
		for e := range c.Events(t.Context(), 0) {
			if e.Kind == event.ClientsWait {
				fmt.Println(event.Narrate(e))
			}
		}
	}()
	_, _ = io.Copy(io.Discard, os.Stdin)
}

// When the process has no file descriptors left, new clients wait until others disconnect. One event reports this.
func TestClientsWaitAtTheLimitOfOpenFiles(t *testing.T) {
	shell, err := exec.LookPath("sh")
	if err != nil {
		t.Skip("needs a shell that can lower the limit of a process")
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	child := exec.CommandContext(ctx, shell, "-c", `ulimit -n 40 && exec "$0" -test.run='^TestChildWithFewFiles$'`, os.Args[0])
	child.Env = append(os.Environ(), childLimit+"=40")
	stdin, err := child.StdinPipe()
	require.NoError(t, err)
	stdout, err := child.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, child.Start())
	said := bufio.NewScanner(stdout)
	require.True(t, said.Scan())
	address, _ := strings.CutPrefix(said.Text(), "address ")

	var clients []net.Conn
	for range 60 {
		conn, err := net.Dial("tcp", address)
		require.NoError(t, err)
		defer conn.Close()
		_, err = conn.Write(wire.AppendRequest(nil, wire.Header{}, kmsg.NewPtrApiVersionsRequest()))
		require.NoError(t, err)
		clients = append(clients, conn)
	}
	require.True(t, said.Scan())
	require.Equal(t, "clients that connect have to wait: too many open files: this process may open 40: raise the limit, see ulimit -n", said.Text())
	for i, conn := range clients {
		require.NoError(t, conn.SetDeadline(time.Now().Add(20*time.Second)))
		_, err := io.ReadFull(conn, make([]byte, 4))
		require.NoError(t, err, "client %d", i)
		conn.Close()
	}
	require.NoError(t, stdin.Close())
	for said.Scan() {
		require.NotContains(t, said.Text(), "have to wait")
	}
	require.NoError(t, child.Wait())
}
