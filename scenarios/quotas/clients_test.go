package quotas

import (
	"context"
	"net"
	"slices"
	"strings"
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
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/wire"
)

// withQuota runs f on a cluster of one broker, in which the default entity of a type has a quota.
func withQuota(t *testing.T, entity, key string, value float64, f func(t *testing.T, c *brokertest.C)) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1))
		alter(t, c, entity, kadm.AlterClientQuotaOp{Key: key, Value: value})
		f(t, c)
	})
}

func alter(t *testing.T, c *brokertest.C, entity string, op kadm.AlterClientQuotaOp) {
	t.Helper()
	done, err := kadm.NewClient(clustertest.Client(t, c, kgo.ClientID("operator"))).AlterClientQuotas(t.Context(),
		[]kadm.AlterClientQuotaEntry{{Entity: kadm.ClientQuotaEntity{{Type: entity}}, Ops: []kadm.AlterClientQuotaOp{op}}})
	require.NoError(t, err)
	require.NoError(t, done[0].Err)
	c.Must(clustertest.MetadataPropagated)
}

// rawClient returns a client that ignores the throttle time in its responses.
func rawClient(t *testing.T, c *brokertest.C) *wire.Client {
	cl := wire.NewClient(wire.ClientConfig{ClientID: "deaf", Dial: func(ctx context.Context) (net.Conn, error) {
		return c.Dial(ctx, "tcp", c.Addrs()[0])
	}})
	t.Cleanup(func() { cl.Close() })
	return cl
}

func ask[R kmsg.Response](t *testing.T, cl *wire.Client, req kmsg.Request) R {
	t.Helper()
	resp, err := cl.Do(t.Context(), req)
	require.NoError(t, err)
	return resp.(R)
}

func uncompressed(t *testing.T, c *brokertest.C, opts ...kgo.Opt) *kgo.Client {
	return clustertest.Producer(t, c, append(opts, kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0))...)
}

// tenKB returns n different values of 10 kB.
func tenKB(n int) []string { return clustertest.Values(strings.Repeat("x", 10_000), n) }

func TestKIP219_MutedNotLost(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	withQuota(t, "client-id", "producer_byte_rate", 20_000, func(t *testing.T, c *brokertest.C) {
		cl := uncompressed(t, c, kgo.ProducerBatchMaxBytes(11_000), kgo.ProduceRequestTimeout(time.Second), kgo.RequestTimeoutOverhead(time.Second))
		values := tenKB(240)
		offer := func(values []string) (stored int64) { // at three times the quota
			for _, v := range values {
				cl.Produce(t.Context(), kgo.StringRecord(v), nil)
				time.Sleep(time.Second / 6)
			}
			ends, err := kadm.NewClient(clustertest.Client(t, c)).ListEndOffsets(t.Context(), "orders")
			require.NoError(t, err)
			return ends["orders"][0].Offset
		}
		burst := offer(values[:60])
		require.InEpsilon(t, 60, offer(values[60:])-burst, 0.1, "records in 30 s")
		require.Equal(t, 1, clustertest.Count(t, c, event.ClientThrottled))

		alter(t, c, "client-id", kadm.AlterClientQuotaOp{Key: "producer_byte_rate", Remove: true})
		began := time.Now()
		require.NoError(t, cl.Flush(t.Context()))
		require.Less(t, time.Since(began), 5*time.Second)
		require.True(t, slices.Equal(values, clustertest.Consume(t, c, len(values))), "each record once, in order")
	})
}

func TestTheThrottleComesAfterTheEffect(t *testing.T) {
	stored := func(acks int16) (n int64) {
		withQuota(t, "user", "producer_byte_rate", 800, func(t *testing.T, c *brokertest.C) {
			cl, began := rawClient(t, c), time.Now()
			produce := func() *kmsg.ProduceResponse {
				return ask[*kmsg.ProduceResponse](t, cl, &kmsg.ProduceRequest{Version: 9, Acks: acks, TimeoutMillis: 1000, Topics: []kmsg.ProduceRequestTopic{
					{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batchtest.NewBatch(tenKB(1)...)}}}}})
			}
			throttleMillis := produce().ThrottleMillis
			require.InDelta(t, 2600, throttleMillis, 100)
			require.Less(t, time.Since(began), 100*time.Millisecond, "the answer is not delayed")
			n = produce().Topics[0].Partitions[0].BaseOffset + 1
			require.InDelta(t, throttleMillis, time.Since(began).Milliseconds(), 100, "the next request is delayed")
		})
		return n
	}
	require.EqualValues(t, 2, stored(1))
	require.EqualValues(t, 2, stored(-1))
	defer guard.EffectBeforeThrottle.Remove()()
	require.Zero(t, stored(1))
}

func TestAThrottledConsumerMissesNothing(t *testing.T) {
	for _, x := range []struct {
		rate    float64
		records int
		seconds float64
	}{{10_500, 25, 14}, {900, 2, 11}} { // in the second, one batch is larger than the burst
		withQuota(t, "client-id", "consumer_byte_rate", x.rate, func(t *testing.T, c *brokertest.C) {
			values := tenKB(x.records)
			clustertest.Produce(t, uncompressed(t, c), values...)
			began := time.Now()
			require.True(t, slices.Equal(values, clustertest.Consume(t, c, len(values))))
			require.InDelta(t, x.seconds, time.Since(began).Seconds(), 1)
		})
	}
}

func TestRequestTime(t *testing.T) {
	withQuota(t, "client-id", "request_percentage", 0.1, func(t *testing.T, c *brokertest.C) {
		cl, began := rawClient(t, c), time.Now()
		for range 131 { // 100 in a burst, then 10 a second
			ask[*kmsg.MetadataResponse](t, cl, &kmsg.MetadataRequest{Version: 9})
		}
		require.InDelta(t, 3, time.Since(began).Seconds(), 0.2)
	})
}

func TestMutations(t *testing.T) {
	withQuota(t, "client-id", "controller_mutation_rate", 0.5, func(t *testing.T, c *brokertest.C) {
		exceeded := kerr.ThrottlingQuotaExceeded.Code
		create := func(version int16, names ...string) (codes []int16, throttle int32) {
			req := &kmsg.CreateTopicsRequest{Version: version, TimeoutMillis: 5000}
			for _, name := range names {
				req.Topics = append(req.Topics, kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: 7, ReplicationFactor: 1})
			}
			resp := ask[*kmsg.CreateTopicsResponse](t, rawClient(t, c), req)
			for _, topic := range resp.Topics {
				codes = append(codes, topic.ErrorCode)
			}
			return codes, resp.ThrottleMillis
		}
		create(7, "what fails is free")
		codes, throttle := create(7, "a", "b")
		require.Equal(t, []int16{0, exceeded}, codes)
		require.InDelta(t, 3000, throttle, 200)
		require.Equal(t, exceeded, ask[*kmsg.CreatePartitionsResponse](t, rawClient(t, c),
			&kmsg.CreatePartitionsRequest{Version: 3, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "a", Count: 8}}}).Topics[0].ErrorCode)
		cl, remove := rawClient(t, c), &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 5000, TopicNames: []string{"a"}}
		require.Equal(t, exceeded, ask[*kmsg.DeleteTopicsResponse](t, cl, remove).Topics[0].ErrorCode)
		require.Zero(t, ask[*kmsg.DeleteTopicsResponse](t, cl, remove).Topics[0].ErrorCode, "after the mute")

		codes, throttle = create(5, "b")
		require.Equal(t, []int16{0}, codes, "an old version is only muted")
		require.InDelta(t, 28_000, throttle, 200)
	})
}

func TestConnections(t *testing.T) {
	withQuota(t, "ip", "connection_creation_rate", 1, func(t *testing.T, c *brokertest.C) {
		for n := 1; n <= 12; n++ { // the eleventh is held for a second, which makes room for the twelfth
			_, err := rawClient(t, c).Do(t.Context(), &kmsg.MetadataRequest{Version: 9})
			require.Equal(t, n == 11, err != nil, "connection %d: %v", n, err)
		}
	})
}

func TestQuotasDoNotApplyToReplication(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Coordinators(1), clustertest.Orders())
		alter(t, c, "user", kadm.AlterClientQuotaOp{Key: "consumer_byte_rate", Value: 1})
		clustertest.Produce(t, uncompressed(t, c), tenKB(5)...)
		require.Zero(t, clustertest.Count(t, c, event.ClientThrottled))
	})
}
