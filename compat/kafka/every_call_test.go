package kafka

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
)

// refusedCalls holds what EveryCall.java prints with a real Kafka. TestAnswersOfKafka records it.
const refusedCalls = "testdata/refused_calls.txt"

// Each method of Java's Admin succeeds where it does with Kafka, and else throws what it throws there.
func TestEveryCallOfAdmin(t *testing.T) {
	kafka(t)
	c, err := brokersim.New(t.Context())
	require.NoError(t, err)
	defer c.Close()
	requireRefusedCalls(t, everyCall(t, c.Addrs()[0]))
}

func everyCall(t *testing.T, addr string) []byte {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "java", javaArgs(t, "EveryCall.java", addr)...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	require.NoError(t, err, "%s", out)
	require.NotContains(t, string(out), "is not called")
	return out
}

func requireRefusedCalls(t *testing.T, got []byte) {
	t.Helper()
	want, err := os.ReadFile(refusedCalls)
	require.NoError(t, err)
	require.Equal(t, string(want), string(got))
}
