package kafka

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/compat/pricing"
)

// Java's producer and Kafka Streams price each order exactly once, although transactions are aborted and brokers are
// killed.
func TestExactlyOnce(t *testing.T) {
	run := func(name string, level int, args ...string) {
		t.Run(name, func(t *testing.T) {
			program := pricing.Command("java", javaArgs(t, "Pricing.java", args...)...)
			require.Empty(t, pricing.Run(t, program, brokersim.Feature("transaction.version", level)), "no error is fatal")
		})
	}
	run("producer, TV2", 2, "producer")
	run("producer, TV1", 1, "producer")
	run("streams", 2, "streams", t.TempDir())
}
