package configs

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
)

// effectsOnWaiting covers the configs that decide when a client is throttled, and how long its commit waits.
var effectsOnWaiting = []effect{
	{config: "quota.window.num", value: "2", without: 10, with: 19, observe: secondsThrottledForBytes},
	{config: "quota.window.size.seconds", value: "3", without: 10, with: 0, observe: secondsThrottledForBytes},
	{config: "controller.quota.window.num", value: "2", without: 9, with: 18, observe: secondsThrottledForPartitions},
	{config: "controller.quota.window.size.seconds", value: "3", without: 9, with: 0, observe: secondsThrottledForPartitions},
	{
		config: "offsets.commit.timeout.ms", value: "2000", brokers: 2, brokerConfigs: []string{"replica.lag.time.max.ms=60000"}, without: 5 * time.Second, with: 2 * time.Second,
		observe: func(t *testing.T, c *brokertest.C) any {
			ask[*kmsg.CreateTopicsResponse](t, c, &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 5000, Topics: []kmsg.CreateTopicsRequestTopic{{
				Topic: metadata.OffsetsTopic, NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{1, 2}}},
			}}})
			time.Sleep(time.Second)
			c.Net().Intercept([]brokersim.End{brokersim.B(2)}, []brokersim.End{brokersim.B(1)}, kmsg.Fetch.Int16(), brokersim.HoldRequest)
			began := time.Now()
			resp := ask[*kmsg.OffsetCommitResponse](t, c, &kmsg.OffsetCommitRequest{Version: 8, Group: "billing", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{
				Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 0}},
			}}})
			require.Equal(t, kerr.CoordinatorNotAvailable.Code, resp.Topics[0].Partitions[0].ErrorCode)
			return time.Since(began).Round(time.Second)
		},
	},
}

func setDefaultQuota(t *testing.T, c *brokertest.C, key string, rate float64) {
	resp := ask[*kmsg.AlterClientQuotasResponse](t, c, &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user"}}, Ops: []kmsg.AlterClientQuotasRequestEntryOp{{Key: key, Value: rate}},
	}}})
	require.Zero(t, resp.Entries[0].ErrorCode)
	time.Sleep(time.Second)
}

// secondsThrottledForBytes produces what the quota allows in 20 seconds.
func secondsThrottledForBytes(t *testing.T, c *brokertest.C) any {
	setDefaultQuota(t, c, metadata.ProducerByteRate, 1000)
	batch := record.BatchOf([]record.KeyValue{{Value: make([]byte, 20_000)}}, time.Now().UnixMilli())
	return int(ask[*kmsg.ProduceResponse](t, c, &kmsg.ProduceRequest{Version: 9, Acks: 1, Topics: []kmsg.ProduceRequestTopic{{
		Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}},
	}}}).ThrottleMillis / 1000)
}

// secondsThrottledForPartitions creates what the quota allows in 20 seconds.
func secondsThrottledForPartitions(t *testing.T, c *brokertest.C) any {
	setDefaultQuota(t, c, metadata.ControllerMutationRate, 1)
	return int(ask[*kmsg.CreateTopicsResponse](t, c, &kmsg.CreateTopicsRequest{Version: 5, TimeoutMillis: 5000, Topics: []kmsg.CreateTopicsRequestTopic{{
		Topic: "wide", NumPartitions: 20, ReplicationFactor: 1,
	}}}).ThrottleMillis+500) / 1000
}
