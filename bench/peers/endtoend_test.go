package peers

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// BenchmarkEndToEnd measures the time from producing a 1 KiB record with acks=all until a waiting consumer receives
// it. The next record is produced only after the previous one was polled. An operation is 2,000 records, and both
// clients are kgo. It supports -size and -linger.
func BenchmarkEndToEnd(b *testing.B) {
	b.Run("on=memory/net=tcp"+workloadFlags.Name("size", "linger"), func(b *testing.B) {
		smallHeap.runEach(b, []system{brokersimSystem(1, "memory"), kfakeInMemory(), brokersimSystem(3, "memory")}, 1, endToEnd)
	})
	b.Run("on=disk/net=tcp"+workloadFlags.Name("size", "linger"), func(b *testing.B) {
		smallHeap.runEach(b, []system{kfakeOnDisk(), brokersimSystem(3, "disk"), kafka()}, 1, endToEnd)
	})
}

func endToEnd(b *testing.B, c cluster) {
	const records = 2_000
	s := c.(*kafkaAPICluster)
	producer, consumer := s.client(b, kgo.ProducerLinger(workloadFlags.Linger)), s.client(b, kgo.ConsumeTopics(s.topic))
	defer producer.Close()
	defer consumer.Close()
	took, value, next := newHistogram(), payload(workloadFlags.Size), int64(0)
	once := func() {
		began := time.Now()
		producer.Produce(context.Background(), &kgo.Record{Value: value}, nil)
		for want := next + 1; next < want; {
			fetches := consumer.PollFetches(context.Background())
			require.NoError(b, fetches.Err())
			fetches.EachRecord(func(r *kgo.Record) {
				require.Equal(b, next, r.Offset)
				next++
			})
		}
		_ = took.RecordValue(int64(time.Since(began)))
	}
	repeat(b, records, took, once)
	report(b, took)
	c.requireRecords(b, next)
}
