package kafka

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// startBroker starts a Kafka of one node, which is broker and controller, on free ports
// from 22000 on, and returns its address once it accepts clients. The test's end ends it.
func startBroker(t *testing.T, config ...string) (addr string) {
	t.Helper()
	dir, addrs := t.TempDir(), freeAddrs(t, 2)
	addr, controller := addrs[0], addrs[1]
	file := filepath.Join(dir, "node.properties")
	text := fmt.Appendf(nil, `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@%s
listeners=PLAINTEXT://%s,CONTROLLER://%[1]s
controller.listener.names=CONTROLLER
log.dirs=%[3]s
`, controller, addr, filepath.Join(dir, "logs"))
	for _, line := range config {
		text = append(append(text, line...), '\n')
	}
	require.NoError(t, os.WriteFile(file, text, 0o644))
	out, err := exec.CommandContext(t.Context(), "java", javaArgs(t, "kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", file)...).CombinedOutput()
	require.NoError(t, err, "%s", out)

	var said bytes.Buffer
	broker := exec.Command("java", javaArgs(t, "kafka.Kafka", file)...)
	broker.Stdout, broker.Stderr = &said, &said
	broker.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // if the test is ended from outside
	require.NoError(t, broker.Start())
	ended := make(chan error, 1)
	go func() { ended <- broker.Wait() }()
	t.Cleanup(func() {
		_ = broker.Process.Kill() // it may have ended
		<-ended
	})
	for deadline := time.After(time.Minute); ; {
		if conn, err := net.Dial("tcp", addr); err == nil {
			conn.Close()
			return addr
		}
		select {
		case err := <-ended:
			ended <- err
			require.FailNow(t, "Kafka has ended", "%v: %s", err, said.String())
		case <-deadline:
			require.FailNow(t, "Kafka does not accept clients")
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// freeAddrs returns addresses at which nobody listens.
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
