package bench

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

// BenchmarkCreateOnDisk creates a topic of 1,000 partitions with three replicas in a data directory. create-ms ends when
// every partition has a full ISR and a serving leader. A log is synced only before its first record, so the benchmark
// then times one acknowledged record in each partition (first-records-ms).
func BenchmarkCreateOnDisk(b *testing.B) {
	const partitions = 1_000
	var created, written time.Duration
	for b.Loop() {
		// Kafka's longer timeouts keep a slow disk from getting a broker fenced.
		c, err := brokersim.New(b.Context(), discardLogs, brokersim.EventCapacity(1<<16), brokersim.KafkaTimings(), brokersim.DataDir(b.TempDir()))
		require.NoError(b, err)
		began := time.Now()
		require.NoError(b, c.CreateTopic(topic, partitions, 3))
		must(b, c, brokersim.FullISR())
		created += time.Since(began)

		client := newClient(b, c, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		began = time.Now()
		sendEvenly(b, client, []byte("value"), partitions, partitions)
		written += time.Since(began)
		client.Close()
		require.NoError(b, c.Close())
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ms(created)/float64(b.N), "create-ms")
	b.ReportMetric(ms(written)/float64(b.N), "first-records-ms")
}
