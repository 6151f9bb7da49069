package browser

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

func TestEveryKindOfFaultIsDrawn(t *testing.T) {
	c, s, _ := serve(t, brokersim.BrokerConfig("broker.session.timeout.ms=600000"))
	ann := c.Client("ann")
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(ann.Dial), kgo.DefaultProduceTopic("orders"))
	require.NoError(t, err)
	defer client.Close()
	require.NoError(t, client.ProduceSync(t.Context(), kgo.StringRecord("an order")).FirstErr())
	p := open(t, s.URL(), screens[0])
	b := func(id int32) []brokersim.End { return []brokersim.End{brokersim.B(id)} }

	ann.Latency(time.Millisecond, 0)
	c.Net().Cut(b(1), b(2))
	c.Net().Loss(b(3), []brokersim.End{brokersim.Q(1)}, 0.001)
	c.Broker(2).Disk().Slow(time.Millisecond, 0)
	c.Broker(3).Pause()
	p.waitFor("#broker-3", "paused")
	require.Contains(t, p.text("#broker-1"), "link cut")
	require.Contains(t, p.text("#broker-2"), "slow disk")
	require.Contains(t, p.text("#quorum"), "node 1: lossy link")
	require.Contains(t, p.text("#producers"), "ann slow link")
	const signs = "[...document.querySelectorAll('.sign')].map(e => e.dataset.type)"
	require.ElementsMatch(t, []string{"latency", "latency", "latency", "cut", "loss", "slow-disk", "paused"}, evaluate[[]string](p, signs))
	p.requireLegible(screens[0], "faults")

	c.Heal()
	c.Broker(3).Resume()
	require.NoError(t, p.poll(signs+".length === 0"))
}

func TestThePartitionOfADeadLeaderGetsTheFocus(t *testing.T) {
	c, s, _ := serve(t, brokersim.Strict(), brokersim.BrokerConfig("broker.session.timeout.ms=600000"), brokersim.Topic("payments", 3, 3))
	p := open(t, s.URL(), screens[0])
	p.waitFor(".lane.focus", "-")
	before := p.text(".lane.focus")
	for _, part := range c.Snapshot().Partitions {
		if part.Topic == "payments" && part.Leader != c.Leader("orders", 0).ID() && !strings.Contains(before, fmt.Sprint("payments-", part.Partition)) {
			require.NoError(t, c.Broker(part.Leader).Kill())
			p.waitFor(".lane.focus", fmt.Sprint("payments-", part.Partition))
			return
		}
	}
	t.Fatal("one broker leads every partition")
}
