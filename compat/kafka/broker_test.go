package kafka

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A node is a process of a real Kafka, which is broker and controller.
type node struct {
	addr   string
	cmd    *exec.Cmd
	output bytes.Buffer
	ended  chan struct{}
}

// startKafka starts a node in each rack, with ids from 1 and on free ports from 22000 on, and
// returns once they accept clients. They are killed when the test ends.
func startKafka(t *testing.T, racks []string, config ...string) (nodes []*node) {
	t.Helper()
	addrs := freeAddrs(t, 2*len(racks))
	controllers, voters := addrs[len(racks):], []string{}
	for i, addr := range controllers {
		voters = append(voters, fmt.Sprintf("%d@%s", i+1, addr))
	}
	for i, rack := range racks {
		// The timeouts are long, so that a busy machine causes no election.
		nodes = append(nodes, startNode(t, addrs[i], fmt.Sprintf(`process.roles=broker,controller
node.id=%d
broker.rack=%s
controller.quorum.voters=%s
listeners=PLAINTEXT://%s,CONTROLLER://%s
controller.listener.names=CONTROLLER
log.dirs=%s
controller.quorum.append.linger.ms=0
controller.quorum.fetch.timeout.ms=10000
broker.session.timeout.ms=30000
replica.fetch.backoff.ms=50
log.cleaner.dedupe.buffer.size=2097152
%s
`, i+1, rack, strings.Join(voters, ","), addrs[i], controllers[i], t.TempDir(), strings.Join(config, "\n"))))
	}
	for _, n := range nodes {
		n.await(t)
	}
	return nodes
}

func startNode(t *testing.T, addr, properties string) *node {
	t.Helper()
	file := filepath.Join(t.TempDir(), "node.properties")
	require.NoError(t, os.WriteFile(file, []byte(properties), 0o644))
	out, err := exec.CommandContext(t.Context(), "java", javaArgs(t, "kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", file)...).CombinedOutput()
	require.NoError(t, err, "%s", out)

	n := &node{addr: addr, cmd: exec.CommandContext(t.Context(), "java", javaArgs(t, "kafka.Kafka", file)...), ended: make(chan struct{})}
	n.cmd.Stdout, n.cmd.Stderr = &n.output, &n.output
	n.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // if the test is ended from outside
	require.NoError(t, n.cmd.Start())
	go func() {
		defer close(n.ended)
		_ = n.cmd.Wait() // it ends by a signal
	}()
	t.Cleanup(func() { <-n.ended })
	return n
}

// await returns once the node accepts clients.
func (n *node) await(t *testing.T) {
	t.Helper()
	for deadline := time.After(2 * time.Minute); ; {
		if conn, err := net.Dial("tcp", n.addr); err == nil {
			conn.Close()
			return
		}
		select {
		case <-n.ended:
			require.FailNow(t, "Kafka has ended", "%v: %s", n.cmd.ProcessState, n.output.String())
		case <-deadline:
			require.FailNow(t, "Kafka does not accept clients")
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// stop shuts the node down gracefully.
func (n *node) stop() error {
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case <-n.ended:
		return nil
	case <-time.After(time.Minute):
		return errors.New("the node has not shut down within a minute")
	}
}

// freeAddrs returns n unused loopback addresses.
func freeAddrs(t *testing.T, n int) (addrs []string) {
	t.Helper()
	for port := 22000; len(addrs) < n; port++ {
		require.Less(t, port, 23000, "no port is free")
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err == nil {
			addrs = append(addrs, l.Addr().String())
			l.Close()
		}
	}
	return addrs
}
