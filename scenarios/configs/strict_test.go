package configs

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/partition/record"
)

// A strict cluster truncates the last batch of a fetch response at the size limit, as Kafka does. The first batch is
// always complete. Without Strict, all batches are complete.
func TestTheLastBatchMayBeCutOff(t *testing.T) {
	for _, strict := range []bool{false, true} {
		brokertest.Virtual(t, func(t *testing.T) {
			opts := []brokersim.Option{brokersim.Topic("orders", 2, 3)}
			if strict {
				opts = append(opts, brokersim.Strict())
			}
			c := brokertest.Start(t, opts...)
			cl := clustertest.Producer(t, c, kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.RecordPartitioner(kgo.ManualPartitioner()))
			for range 3 {
				require.NoError(t, cl.ProduceSync(t.Context(), &kgo.Record{Value: make([]byte, 1000)}).FirstErr())
			}
			c.Must(brokersim.Replicated("orders", 0, 3))
			one := len(fetched(t, c, 0, 1))
			require.Greater(t, one, 1000, "the first batch is whole, whatever the limit")
			for limit, want := range map[int32]int{int32(one): one, int32(one) + 1: one + 1, int32(one) + 500: one + 500, int32(2*one) + 30: 2*one + 30, 1 << 20: 3 * one} {
				if !strict {
					want -= want % one
				}
				got := fetched(t, c, 0, limit)
				require.Len(t, got, want, "%d bytes asked for, strict: %v", limit, strict)
				require.Len(t, batches(got), want/one)
				require.True(t, bytes.HasPrefix(fetched(t, c, 0, 1<<20), got), "a prefix of the log")
			}
			require.Len(t, fetched(t, c, 2, 1<<20), one, "there is nothing after the last batch")
		})
	}
}

// fetched returns what one fetch of orders-0 gets.
func fetched(t *testing.T, c *brokertest.C, offset int64, maxBytes int32) []byte {
	t.Helper()
	names := kversion.Stable()
	names.SetMaxKeyVersion(kmsg.Fetch.Int16(), 12) // later ones have topic ids
	f := kmsg.NewPtrFetchRequest()
	f.MaxWaitMillis, f.MinBytes, f.MaxBytes, f.SessionEpoch, f.ReplicaID = 500, 1, 1<<20, -1, -1
	p := kmsg.NewFetchRequestTopicPartition()
	p.FetchOffset, p.PartitionMaxBytes = offset, maxBytes
	f.Topics = []kmsg.FetchRequestTopic{{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	resp, err := clustertest.Client(t, c, kgo.MaxVersions(names)).Broker(int(c.Leader("orders", 0).ID())).Request(t.Context(), f)
	require.NoError(t, err)
	a := resp.(*kmsg.FetchResponse).Topics[0].Partitions[0]
	require.Zero(t, a.ErrorCode)
	return a.RecordBatches
}

func batches(b []byte) (all []record.Batch) {
	for batch := range record.Batches(b) {
		all = append(all, batch)
	}
	return all
}

// A client copes with cut-off batches: it gets every record once, and followers get whole batches.
func TestConsumersCopeWithAStrictCluster(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Strict(), clustertest.Orders(), brokersim.BrokerConfig("replica.fetch.max.bytes=1500"))
		want := clustertest.Values("order", 200)
		cl := clustertest.Producer(t, c, kgo.MaxBufferedRecords(1))
		clustertest.Produce(t, cl, want...)
		c.Must(brokersim.Replicated("orders", 0, 200))
		reader := clustertest.Client(t, c, kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchMaxPartitionBytes(333))
		var got []string
		for len(got) < len(want) {
			fetches := reader.PollFetches(t.Context())
			require.NoError(t, fetches.Err())
			fetches.EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
		}
		require.Equal(t, want, got)
	})
}
