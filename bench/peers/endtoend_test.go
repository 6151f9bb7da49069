package peers

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// BenchmarkEndToEnd measures the time from a record's produce until a consumer that waits for the
// record has it. The records have 1 KiB, with acks=all, and the next one is produced when the
// last was polled. An operation is 2,000 records, and both clients are kgo. It heeds -size and -linger.
func BenchmarkEndToEnd(b *testing.B) {
	b.Run("on=memory/net=tcp"+asked.Name("size", "linger"), func(b *testing.B) {
		little.against(b, []contender{ours(1, "memory"), inMemory(), ours(3, "memory")}, 1, endToEnd)
	})
	b.Run("on=disk/net=tcp"+asked.Name("size", "linger"), func(b *testing.B) {
		little.against(b, []contender{onDisk(), ours(3, "disk"), kafka()}, 1, endToEnd)
	})
}

func endToEnd(b *testing.B, c cluster) {
	const records = 2_000
	s := c.(*speaker)
	producer, consumer := s.client(b, kgo.ProducerLinger(asked.Linger)), s.client(b, kgo.ConsumeTopics(s.topic))
	defer producer.Close()
	defer consumer.Close()
	took, value, next := newHistogram(), payload(asked.Size), int64(0)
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
