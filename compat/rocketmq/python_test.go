package rocketmq

import (
	"fmt"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// Each broker dies in turn while the client sends and consumes.
func TestPythonClient(t *testing.T) {
	if out, err := exec.CommandContext(t.Context(), "python3", "-c", "import rocketmq.client").CombinedOutput(); err != nil {
		t.Skipf("pip install rocketmq==0.4.4, on Linux for x86-64: %v\n%s", err, out)
	}
	c, s := start(t, brokersim.Topic("orders", 4, 3, "min.insync.replicas=2"))
	client := startProgram(t, []string{"HOME=" + t.TempDir()}, "python3", "client.py", s.nameServer)
	client.await("^ready")
	for i, b := range c.Brokers() {
		fmt.Fprintln(client.in)
		require.NoError(t, b.Kill())
		fmt.Fprintln(client.in)
		client.await(fmt.Sprintf("^received %d\n", 40*(i+1)))
		require.NoError(t, b.Start())
		c.Must(brokersim.FullISR())
	}
	require.NotZero(t, clustertest.Count(t, c, event.RocketMQRetry))
	require.Zero(t, clustertest.Count(t, c, event.ClientRefused))
}
