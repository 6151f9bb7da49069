package admin

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

func TestGroup_ShareGroup(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	inVirtualShell(t, func(s terminal, c *brokertest.C) {
		member := clustertest.Client(s, c, kgo.ShareGroup("workers"), kgo.ConsumeTopics("orders"))
		c.Must(brokersim.ShareStartOffset("workers", "orders", 0, 0))
		s.ok("produce orders a b c --remote")
		require.Regexp(s, `(?s)share group workers is Stable.*orders +0 +0 +3 +3 +1\n`, s.ok("group describe workers"))
		s.fails(1, "group reset workers --to 2 --remote", `group "workers" has members`)

		member.Close()
		c.Must(brokersim.GroupEmpty("workers"))
		require.Regexp(s, `orders +0 +0 +2`, s.ok("group reset workers --to 2 --remote"))
		require.Regexp(s, `orders +0 +2 +3 +1 +0\n`, s.ok("group describe workers"))
		s.ok("group delete workers --remote")
		require.Empty(s, c.Snapshot().Shares)
	}, brokersim.BrokerConfig("share.coordinator.state.topic.num.partitions=1"))
}
