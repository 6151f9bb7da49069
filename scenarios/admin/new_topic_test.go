package admin

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// A program that relies on automatic topic creation but does not retry works by default. With Strict it fails as on
// Kafka.
func TestFirstWriteToANewTopicFailsOnlyWithStrict(t *testing.T) {
	for _, strict := range []bool{false, true} {
		brokertest.Virtual(t, func(t *testing.T) {
			opts := []brokersim.Option{brokersim.Brokers(1), brokersim.Coordinators(1)}
			if strict {
				opts = append(opts, brokersim.Strict())
			}
			c := brokertest.Start(t, opts...)
			client := clustertest.Client(t, c, kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(0), kgo.DefaultProduceTopic("fresh"))
			write := func() error { return client.ProduceSync(t.Context(), kgo.StringRecord("a")).FirstErr() }
			if strict {
				require.ErrorIs(t, write(), kerr.UnknownTopicOrPartition)
				time.Sleep(10 * time.Second)
			}
			require.NoError(t, write())
		})
	}
}

// Some leaders of a new topic have a slow disk. CreateTopics responds only when all partitions accept writes, so
// that a program without retries loses nothing. If the request times out first, it still succeeds, because the
// topic exists.
func TestCreateTopics_RespondsWhenTopicIsWritable(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.KafkaTimings()) // a broker may lag behind for nine seconds
		c.Broker(2).Disk().Slow(100*time.Millisecond, 100*time.Millisecond)
		client := clustertest.Client(t, c, kgo.UnknownTopicRetries(0), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		create := func(name string, within time.Duration) time.Duration {
			req, topic := kmsg.NewPtrCreateTopicsRequest(), kmsg.NewCreateTopicsRequestTopic()
			topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, 12, 3
			req.Topics, req.TimeoutMillis = append(req.Topics, topic), int32(within.Milliseconds())
			began := time.Now()
			resp, err := client.Broker(1).Request(t.Context(), req)
			require.NoError(t, err)
			require.Zero(t, resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
			return time.Since(began)
		}
		require.Greater(t, create("patient", time.Minute), time.Second)
		for p := range int32(12) {
			require.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "patient", Partition: p}).FirstErr())
		}
		require.InDelta(t, time.Second, create("hasty", time.Second), float64(100*time.Millisecond))
	})
}

// If a topic cannot be auto-created, the client gets the reason instead of a retriable unknown-topic error.
func TestAutoCreateTopic_ReturnsReasonForFailure(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.BrokerConfig("default.replication.factor=2"))
		client := clustertest.Client(t, c, kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("fresh"))
		require.ErrorIs(t, client.ProduceSync(t.Context(), kgo.StringRecord("a")).FirstErr(), kerr.InvalidReplicationFactor)
	})
}
