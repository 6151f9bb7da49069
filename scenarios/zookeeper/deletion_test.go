package zookeeper

import (
	"testing"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/coordinator/znode"
)

func TestDeleteTopics_ObeysDeleteTopicEnable(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.ErrorIs(s.rawClient(1, znode.Session{}).try(creationWithACL("/admin/delete_topics/orders", grantAll("world", "anyone"))), znode.ErrBadArguments)
		s.Contains(s.rejections(), "delete.topic.enable=false")
	}, brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1), brokersim.BrokerConfig("delete.topic.enable=false"))
}
