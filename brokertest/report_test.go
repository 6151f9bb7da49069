package brokertest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
)

func TestTheReportIsShort(t *testing.T) {
	Virtual(t, func(t *testing.T) {
		report := func(harm func(*C)) string {
			said := run(t, func(tb TB) {
				harm(Start(tb, brokersim.Topic("orders", 30, 3)))
				tb.Fatalf("it does not work")
			}).said[1]
			t.Log(said)
			return said
		}
		well := report(func(*C) {})
		require.Contains(t, well, "well: 3 of 3 coordinator nodes, 3 of 3 brokers, ")
		require.Contains(t, well, "no client has dialled")
		require.Less(t, strings.Count(well, "\n"), 8)

		ill := report(func(c *C) {
			c.Broker(1).Pause()
			c.Client("ann").Cut()
			c.Client("bob").Kill()
			c.Must(brokersim.Registered(1, brokersim.Fenced))
		})
		require.Regexp(t, `broker-1 +paused`, ill, "as the test left it, before the healing")
		require.Regexp(t, `in force .*: client ann cut from all nodes`, ill)
		require.Contains(t, ill, "orders: amiss and not shown: 27 ")
		require.Contains(t, ill, "client bob is killed")
		require.NotContains(t, ill, "broker-2")
		require.Less(t, strings.Count(ill, "\n"), 70)
		require.Contains(t, ill, "more of this kind")
	})
}
