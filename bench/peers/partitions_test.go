package peers

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// BenchmarkPartitions measures what it costs to spread the same records over more partitions. An
// operation is 100,000 records of 1 KiB, sent round-robin to the partitions, in memory, over TCP.
func BenchmarkPartitions(b *testing.B) {
	for _, n := range []int{10, 100, 1_000, 10_000} {
		b.Run(fmt.Sprintf("partitions=%d", n), func(b *testing.B) {
			usedHeap.runEach(b, []system{nothing(), brokersimSystem(3, "memory"), kfakeInMemory()}, n, func(b *testing.B, c cluster) { spread(b, c.(*kafkaAPICluster), n) })
		})
	}
}

func spread(b *testing.B, s *kafkaAPICluster, partitions int) {
	const records = 100_000
	client := s.client(b, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	defer client.Close()
	value, sent := payload(1<<10), int64(0)
	send := func(n int) {
		var failed error // promises are called one at a time
		for i := range n {
			r := &kgo.Record{Value: value, Partition: int32(i % partitions)}
			client.Produce(context.Background(), r, func(_ *kgo.Record, err error) {
				if err != nil {
					failed = err
				}
			})
		}
		require.NoError(b, client.Flush(context.Background()))
		require.NoError(b, failed)
		sent += int64(n)
	}
	send(max(partitions, records/8))
	before := cpuTime(b)
	for b.Loop() {
		send(records)
	}
	reportRate(b, records, cpuTime(b)-before)
	s.requireRecords(b, sent)
}
