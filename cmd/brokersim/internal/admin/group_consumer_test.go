package admin

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

func TestGroup_ConsumerProtocol(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	inVirtualShell(t, func(s terminal, c *brokertest.C) {
		s.ok("produce orders a b c --remote")
		member := clustertest.Client(s, c, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.ServerSideBalancer(), kgo.ClientID("ann"))
		c.Must(brokersim.GroupStable("billing", 1))
		g, _ := c.Snapshot().Group("billing")
		described := s.ok("group describe billing")
		require.Contains(s, described, "group billing is Stable, with group.protocol=consumer")
		require.Regexp(s, `orders +0 +- +3 +- +`+g.Members[0].ID, described)
		require.Contains(s, s.ok("group describe billing --json"), `"consumer"`)
		s.fails(1, "group delete billing --remote", `group "billing" has members`)

		member.Close()
		c.Must(brokersim.GroupEmpty("billing"))
		require.Regexp(s, `orders +0 +- +2`, s.ok("group reset billing --topic orders --to 2 --remote"))
		s.ok("group delete billing --remote")
		c.Must(brokersim.GroupGone("billing"))
	})
}

func TestConfig_OfAGroup(t *testing.T) {
	inVirtualShell(t, func(s terminal, _ *brokertest.C) {
		s.ok("config set --group billing consumer.session.timeout.ms=7000 --remote")
		require.Regexp(s, `consumer.session.timeout.ms +7000 +\w*GROUP`, s.ok("config get --group billing"))
		s.fails(1, "config set --group billing consumer.session.timeout.ms=61000 --remote", "group.consumer.max.session.timeout.ms=60000")
		s.ok("config delete --group billing consumer.session.timeout.ms --remote")
		require.Regexp(s, `consumer.session.timeout.ms +45000 +DEFAULT`, s.ok("config get --group billing"))
		s.fails(2, "config get --group billing --topic orders", "only one of")
	})
}
