package brokertest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
)

func TestTheReportIsShort(t *testing.T) {
	Virtual(t, func(t *testing.T) {
		report := func(inject func(*C)) string {
			output := run(t, func(tb TB) {
				inject(Start(tb, brokersim.Topic("orders", 30, 3)))
				tb.Fatalf("it does not work")
			}).output[1]
			t.Log(output)
			return output
		}
		healthy := report(func(*C) {})
		require.Contains(t, healthy, "healthy: 3 of 3 coordinator nodes, 3 of 3 brokers, ")
		require.Contains(t, healthy, "no client has dialled")
		require.Less(t, strings.Count(healthy, "\n"), 8)

		unhealthy := report(func(c *C) {
			c.Broker(1).Pause()
			c.Client("ann").Cut()
			c.Client("bob").Kill()
			c.Must(brokersim.Registered(1, brokersim.Fenced))
		})
		require.Regexp(t, `broker-1 +paused`, unhealthy, "as the test left it, before the healing")
		require.Regexp(t, `in force .*: client ann cut from all nodes`, unhealthy)
		require.Contains(t, unhealthy, "orders: 27 unhealthy partitions not shown")
		require.Contains(t, unhealthy, "client bob is killed")
		require.NotContains(t, unhealthy, "broker-2")
		require.Less(t, strings.Count(unhealthy, "\n"), 70)
		require.Contains(t, unhealthy, "more of this kind")
	})
}
