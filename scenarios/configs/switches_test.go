package configs

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/partition/record"
)

// effectsOfSwitches covers the configs that turn a feature off, or limit a request.
var effectsOfSwitches = []effect{
	{
		config: "delete.topic.enable", value: "false",
		without: []string{"UNKNOWN_TOPIC_OR_PARTITION", "", "UNKNOWN_TOPIC_OR_PARTITION"}, with: []string{"TOPIC_DELETION_DISABLED", "INVALID_REQUEST", ""},
		observe: func(t *testing.T, c *brokertest.C) any {
			remove := func(version int16, topic string) string {
				resp := ask[*kmsg.DeleteTopicsResponse](t, c, &kmsg.DeleteTopicsRequest{Version: version, TopicNames: []string{topic}, TimeoutMillis: 5000})
				return errorName(kerr.ErrorForCode(resp.Topics[0].ErrorCode))
			}
			errs := []string{remove(3, "missing"), remove(2, "orders")}
			topics, err := kadm.NewClient(clustertest.Client(t, c)).ListTopics(t.Context(), "orders")
			require.NoError(t, err)
			return append(errs, errorName(topics["orders"].Err))
		},
	},
	{
		config: "group.coordinator.rebalance.protocols", value: "classic",
		without: []string{"", "", ""}, with: []string{"UNSUPPORTED_VERSION", "UNSUPPORTED_VERSION", ""},
		observe: func(t *testing.T, c *brokertest.C) any {
			cl := clustertest.Client(t, c)
			_, consumer := joinServerSide(t, cl, "consumer", "ann")
			described := ask[*kmsg.ConsumerGroupDescribeResponse](t, c, &kmsg.ConsumerGroupDescribeRequest{Version: 1, Groups: []string{"billing"}})
			share, err := (&kmsg.ShareGroupHeartbeatRequest{GroupID: "workers", MemberID: "bob", SubscribedTopicNames: []string{"orders"}}).RequestWith(t.Context(), cl)
			require.NoError(t, err)
			return []string{errorName(consumer), errorName(kerr.ErrorForCode(described.Groups[0].ErrorCode)), errorName(kerr.ErrorForCode(share.ErrorCode))}
		},
	},
	{
		config: "log.cleaner.enable", value: "false", without: 2, with: 10, topicConfigs: compactSoon,
		observe: func(t *testing.T, c *brokertest.C) any {
			updates(t, c, "k", "k", "k", "k", "k", "k", "k", "k", "k", "k")
			time.Sleep(20 * time.Second)
			return len(clustertest.RemainingRecords(t, c))
		},
	},
	{
		config: "controlled.shutdown.enable", value: "false", brokers: 2, rf: 2, without: 1, with: 0,
		observe: func(t *testing.T, c *brokertest.C) any {
			require.NoError(t, c.Leader("orders", 0).Stop())
			time.Sleep(5 * time.Second)
			require.NoError(t, write(t, c, &kgo.Record{Value: []byte("x")}))
			return clustertest.Count(t, c, event.BrokerShuttingDown)
		},
	},
	{
		config: "producer.id.expiration.check.interval.ms", value: "20000", brokerConfigs: []string{"producer.id.expiration.ms=5000"},
		without: []bool{false, false}, with: []bool{true, false},
		observe: func(t *testing.T, c *brokertest.C) any {
			known := func(after time.Duration) bool {
				time.Sleep(after)
				require.NoError(t, write(t, c, &kgo.Record{Value: []byte("x")}))
				resp := ask[*kmsg.DescribeProducersResponse](t, c, &kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{{Topic: "orders", Partitions: []int32{0}}}})
				return len(resp.Topics[0].Partitions[0].ActiveProducers) > 0
			}
			require.Empty(t, writeInSequence(t, c, 0))
			return []bool{known(10 * time.Second), known(15 * time.Second)}
		},
	},
	{
		config: "max.decompressed.message.bytes", value: "1000", without: []string{"", "", ""}, with: []string{"", "", "INVALID_RECORD"},
		observe: func(t *testing.T, c *brokertest.C) any {
			of := func(size int) *kgo.Record { return &kgo.Record{Value: make([]byte, size)} }
			gzip := clustertest.Producer(t, c, kgo.ProducerBatchCompression(kgo.GzipCompression()), kgo.ProducerLinger(time.Second))
			return []string{
				errorName(write(t, c, of(2000))),
				errorName(gzip.ProduceSync(t.Context(), of(900), of(900)).FirstErr()),
				errorName(gzip.ProduceSync(t.Context(), of(2000)).FirstErr()),
			}
		},
	},
	{
		config: "fetch.max.bytes", value: "1024", without: 3, with: 1,
		observe: func(t *testing.T, c *brokertest.C) any {
			for range 3 {
				require.NoError(t, write(t, c, &kgo.Record{Value: make([]byte, 600)}))
			}
			batches := 0
			for range record.Batches(fetchOrders(t, c).Topics[0].Partitions[0].RecordBatches) {
				batches++
			}
			return batches
		},
	},
	{
		config: "max.incremental.fetch.session.cache.slots", value: "0", without: true, with: false,
		observe: func(t *testing.T, c *brokertest.C) any { return fetchOrders(t, c).SessionID != 0 },
	},
	{
		config: "max.request.partition.size.limit", value: "2", brokerConfigs: []string{"num.partitions=3"}, without: 3, with: 2,
		observe: func(t *testing.T, c *brokertest.C) any {
			return len(ask[*kmsg.DescribeTopicPartitionsResponse](t, c, &kmsg.DescribeTopicPartitionsRequest{
				Topics: []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: createWithDefaults(t, c).Topic}}, ResponsePartitionLimit: 100,
			}).Topics[0].Partitions)
		},
	},
}

// fetchOrders reads orders from its start, and asks for a fetch session.
func fetchOrders(t *testing.T, c *brokertest.C) *kmsg.FetchResponse {
	req, p := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	p.PartitionMaxBytes = math.MaxInt32
	req.Version, req.SessionEpoch, req.Topics = 12, 0, []kmsg.FetchRequestTopic{{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return ask[*kmsg.FetchResponse](t, c, req)
}

func TestTheClassicProtocolCannotBeTurnedOff(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1),
			brokersim.BrokerConfig("group.coordinator.rebalance.protocols=consumer"))
		require.Len(t, c.Warnings(), 1)
		require.Contains(t, c.Warnings()[0], "lacks classic")
		cl := clustertest.Client(t, c, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
		require.NoError(t, cl.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
		require.Len(t, cl.PollFetches(t.Context()).Records(), 1)
	})
}
