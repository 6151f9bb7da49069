package admin

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
)

var clients, broker1 = []brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.B(1)}

func setQuota(t *testing.T, c *brokertest.C, key string, value float64) {
	results, err := kadm.NewClient(franz.Client(t, c)).AlterClientQuotas(t.Context(), []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "client-id"}}, Ops: []kadm.AlterClientQuotaOp{{Key: key, Value: value}},
	}})
	require.NoError(t, err)
	require.NoError(t, results[0].Err)
	time.Sleep(time.Second) // until the broker has the metadata
}

// With the lower rate, one throttle is longer than the client's own timeout for a request.
func TestProduceAndConsume_WaitWhileThrottled(t *testing.T) {
	var input strings.Builder
	for i := range 400 {
		fmt.Fprintf(&input, "%999d\n", i)
	}
	for _, rate := range []float64{10_000, 1000} {
		for _, acks := range []string{"all", "1"} {
			inVirtualShell(t, func(s terminal, c *brokertest.C) {
				setQuota(s.T, c, "producer_byte_rate", rate)
				setQuota(s.T, c, "consumer_byte_rate", rate)
				began := time.Now()
				require.Contains(s, s.ok("produce orders --remote --timeout 2s --acks "+acks, input.String()), "400")
				require.Greater(s, time.Since(began), 10*time.Second)
				began = time.Now()
				require.True(s, input.String() == s.ok("consume orders -e --timeout 2s"), "each record once, in order")
				require.Greater(s, time.Since(began), 10*time.Second)
			}, brokersim.BrokerConfig("message.max.bytes=50000"))
		}
	}
}

func TestTopicSubcommands_WaitWhileThrottled(t *testing.T) {
	inVirtualShell(t, func(s terminal, c *brokertest.C) {
		setQuota(s.T, c, "controller_mutation_rate", 0.1)
		for _, line := range []string{"topic create a b -p 4", "topic alter a -p 8", "topic delete a b"} {
			began := time.Now()
			s.ok(line + " --remote")
			require.Greater(s, time.Since(began), 15*time.Second, line)
		}
	})
}

func TestProduce_CountsUnacknowledgedRecordsAsUnknown(t *testing.T) {
	inVirtualShell(t, func(s terminal, c *brokertest.C) {
		_, err := s.run("produce orders --remote", "a\nb\n"+strings.Repeat("x", 2000))
		require.ErrorContains(s, err, "stopped with 2 written: line 3: MESSAGE_TOO_LARGE")

		require.NoError(s, c.Net().Intercept(clients, broker1, kmsg.Produce.Int16(), brokersim.DropResponse).Err())
		s.fails(1, "produce orders c d --remote", "0 written and 2 unknown, which may be in the log: line 1 is not acknowledged")
		require.Greater(s, c.Partition("orders", 0).HighWatermark, int64(2))
	}, brokersim.BrokerConfig("message.max.bytes=1000"))
}

func TestProduce_SlowNetworkIsNoTimeout(t *testing.T) {
	inVirtualShell(t, func(s terminal, c *brokertest.C) {
		require.NoError(s, c.Net().Bandwidth(clients, broker1, 5000).Err())
		began := time.Now()
		s.ok("produce orders --remote --timeout 5s", strings.Repeat(strings.Repeat("x", 900)+"\n", 50))
		require.Greater(s, time.Since(began), 5*time.Second)
	}, brokersim.BrokerConfig("message.max.bytes=1000"))
}
