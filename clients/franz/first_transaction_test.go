package franz_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/metadata"
)

// slowWrites delays each request, so that the test can produce two records before the topic's metadata arrives.
type slowWrites struct{}

func (slowWrites) OnBrokerWrite(kgo.BrokerMetadata, int16, int, time.Duration, time.Duration, error) {
	time.Sleep(time.Millisecond)
}

// stallingPartitioner stalls on a record without a value, and then rejects it. That stands for an operating system that
// suspends franz-go's metadata goroutine after it has sent a new topic's records and before it has stored the partitions.
func stallingPartitioner(string) func(*kgo.Record, int) int {
	return func(r *kgo.Record, _ int) int {
		if r.Value == nil {
			time.Sleep(100 * time.Millisecond)
			return -1
		}
		return 0
	}
}

func TestTheFirstTransactionInATopicIsCommitted(t *testing.T) {
	for _, level := range []int{1, 2} {
		brokertest.Virtual(t, func(t *testing.T) {
			c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1),
				brokersim.Topic(metadata.TransactionsTopic, 1, 1), brokersim.Feature("transaction.version", level))
			shop := franz.Client(t, c, kgo.TransactionalID("shop"), kgo.DefaultProduceTopic("orders"), kgo.ProducerLinger(0),
				kgo.WithHooks(slowWrites{}), kgo.RecordPartitioner(kgo.BasicConsistentPartitioner(stallingPartitioner)))

			require.NoError(t, shop.BeginTransaction())
			acked := make(chan error)
			shop.Produce(t.Context(), kgo.StringRecord("pizza"), func(_ *kgo.Record, err error) { acked <- err })
			shop.Produce(t.Context(), &kgo.Record{}, nil)
			require.NoError(t, <-acked)
			require.NoError(t, shop.EndTransaction(t.Context(), kgo.TryCommit))

			c.Must(brokersim.TransactionEnded("shop"))
			require.Equal(t, []string{"pizza"}, franz.Values(franz.ReadAll(t, c, "orders")))
		})
	}
}

// The client never stores the partitions of a purged topic again, so the wait for them must not repeat for each record.
func TestAPurgedTopicDelaysItsCallbacksOnlyOnce(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1),
			brokersim.Topic(metadata.TransactionsTopic, 1, 1))
		shop := franz.Client(t, c, kgo.TransactionalID("shop"), kgo.DefaultProduceTopic("orders"), kgo.ManualFlushing(),
			kgo.WithHooks(slowWrites{}))

		require.NoError(t, shop.BeginTransaction())
		shop.Produce(t.Context(), kgo.StringRecord("pizza"), func(*kgo.Record, error) { shop.PurgeTopicsFromProducing("orders") })
		for range 20 {
			shop.Produce(t.Context(), kgo.StringRecord("soup"), func(_ *kgo.Record, err error) { assert.NoError(t, err) })
		}
		time.Sleep(time.Second) // the metadata arrives, and the records form one batch
		start := time.Now()
		require.NoError(t, shop.Flush(t.Context()))
		require.Less(t, time.Since(start), 2*time.Second)
	})
}
