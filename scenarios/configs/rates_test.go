package configs

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// effectsOnRates covers the configs for replication throttles and for fetching from followers.
var effectsOnRates = slices.Concat(throttleEffects("leader"), throttleEffects("follower"), []effect{{
	config: "replica.selector.class", value: "org.apache.kafka.common.replica.RackAwareReplicaSelector", brokers: 2, rf: 2,
	without: kerr.NotLeaderForPartition.Code, with: int16(0),
	observe: func(t *testing.T, c *brokertest.C) any {
		require.NoError(t, write(t, c, kgo.StringRecord("x")))
		cl := clustertest.Client(t, c)
		topics, err := kadm.NewClient(cl).ListTopics(t.Context(), "orders")
		require.NoError(t, err)
		req := kmsg.NewPtrFetchRequest()
		req.Topics = []kmsg.FetchRequestTopic{{TopicID: topics["orders"].ID, Partitions: []kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()}}}
		resp, err := req.RequestWith(t.Context(), cl.Broker(int(c.Followers("orders", 0)[0].ID())))
		require.NoError(t, err)
		return resp.Topics[0].Partitions[0].ErrorCode
	},
}})

// throttleEffects returns the rows for the throttled rate and the throttled replicas of one side, leader or follower.
// Each of the two configs has an effect only together with the other.
func throttleEffects(side string) []effect {
	rate, list := side+".replication.throttled.rate", side+".replication.throttled.replicas"
	return []effect{
		{config: rate, value: "1000", topicConfigs: []string{list + "=*"}, brokers: 2, rf: 2, without: false, with: true, observe: catchesUpSlowly},
		{config: list, value: "0:1,0:2", brokerConfigs: []string{rate + "=1000"}, brokers: 2, rf: 2, without: false, with: true, observe: catchesUpSlowly},
	}
}

func catchesUpSlowly(t *testing.T, c *brokertest.C) any {
	follower := c.Followers("orders", 0)[0]
	// The leader must see a fetch from this follower process. Otherwise it treats the restarted one as recently in sync.
	require.NoError(t, write(t, c, kgo.StringRecord("both have it")))
	require.NoError(t, follower.Kill())
	c.Must(brokersim.NotInISR("orders", 0, follower.ID()))
	writeTenBatches(t, c)
	began := time.Now()
	require.NoError(t, follower.Start())
	c.Must(brokersim.Replicated("orders", 0, 11))
	return time.Since(began) > 3*time.Second
}
