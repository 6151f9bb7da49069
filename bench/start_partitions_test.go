package bench

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

// BenchmarkStartPartitions measures a restart from disk after a clean shutdown, until every broker is unfenced and
// every ISR is full. Each partition has three replicas and two records. cpu-ms/replica is the CPU time of the whole
// process. The case with ten thousand partitions runs only if -bench names it.
func BenchmarkStartPartitions(b *testing.B) {
	for _, n := range []int{100, 1_000, 10_000} {
		b.Run(fmt.Sprintf("partitions=%d", n), func(b *testing.B) {
			if n > 1_000 && !strings.Contains(flag.Lookup("test.bench").Value.String(), "partitions=") {
				b.Skip("it takes minutes: name it, as in -bench StartPartitions/partitions=10000")
			}
			startPartitions(b, n)
		})
	}
}

func startPartitions(b *testing.B, n int) {
	// Kafka's longer timeouts keep a slow disk from getting a broker fenced.
	options := []brokersim.Option{discardLogs, brokersim.EventCapacity(1 << 16), brokersim.KafkaTimings(), brokersim.DataDir(b.TempDir())}
	c, err := brokersim.New(b.Context(), options...)
	require.NoError(b, err)
	require.NoError(b, c.CreateTopic(topic, n, 3))
	client := newClient(b, c, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	sendEvenly(b, client, []byte("value"), n, 2*n)
	client.Close()
	require.NoError(b, c.Close())

	var cpu time.Duration
	for b.Loop() {
		before := cpuTime()
		c, err := brokersim.New(b.Context(), options...)
		require.NoError(b, err)
		cpu += cpuTime() - before
		b.StopTimer()
		require.Len(b, c.Snapshot().Partitions, n)
		require.NoError(b, c.Close())
		b.StartTimer()
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ms(b.Elapsed())/float64(b.N), "ms/start")
	b.ReportMetric(ms(cpu)/float64(b.N*3*n), "cpu-ms/replica")
}
