package bench

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/kafka/kgohook"
)

// BenchmarkTransactions measures a transaction of 100 records of 100 bytes, from its start until the commit response,
// by transaction.version and number of partitions. Each partition has three replicas in memory. One producer runs the
// transactions back to back.
func BenchmarkTransactions(b *testing.B) {
	for _, version := range []int{1, 2} {
		for _, partitions := range []int{1, 10} {
			b.Run(fmt.Sprintf("version=%d/partitions=%d", version, partitions), func(b *testing.B) { transactions(b, version, partitions) })
		}
	}
}

func transactions(b *testing.B, version, partitions int) {
	c := brokertest.Start(b, discardLogs, brokersim.Topic(topic, partitions, 3), brokersim.Feature("transaction.version", version))
	client := newClient(b, c, kgo.TransactionalID("till"), kgohook.AwaitPartitions(), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer client.Close()
	value, records := make([]byte, 100), make([]*kgo.Record, 100)
	one := func() {
		for i := range records {
			records[i] = &kgo.Record{Partition: int32(i % partitions), Value: value}
		}
		require.NoError(b, client.BeginTransaction())
		require.NoError(b, client.ProduceSync(b.Context(), records...).FirstErr())
		require.NoError(b, client.EndTransaction(b.Context(), kgo.TryCommit))
	}
	one() // creates __transaction_state
	took := newHistogram()
	for b.Loop() {
		began := time.Now()
		one()
		took.record(time.Since(began))
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "txns/s")
	took.report(b)

	end := int64((b.N + 1) * (len(records)/partitions + 1)) // a marker takes an offset
	for p := range int32(partitions) {
		c.Must(brokersim.LastStable(topic, p, end))
		require.Equal(b, end, c.Partition(topic, p).HighWatermark)
	}
}
