package peers

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// BenchmarkTransactions measures how many transactions one producer commits in a second, and how
// long one takes from its begin until the commit is answered. Each has 100 records for one
// partition, and begins when the one before it is answered: so it also waits for that one's marker.
// An operation is 1,000 transactions, or as many as patience allows.
func BenchmarkTransactions(b *testing.B) {
	for _, record := range []struct {
		name string
		size int
	}{{"record=100B", 100}, {"record=1KiB", 1 << 10}} {
		ask := func(b *testing.B, c cluster) { transactions(b, c.(*speaker), payload(record.size)) }
		b.Run(record.name+"/on=memory", func(b *testing.B) { little.against(b, []contender{inMemory(), ours(3, "memory")}, 1, ask) })
		b.Run(record.name+"/on=disk", func(b *testing.B) { little.against(b, []contender{onDisk(), ours(3, "disk"), kafka()}, 1, ask) })
	}
}

func transactions(b *testing.B, s *speaker, value []byte) {
	const times, records = 1_000, 100
	p := kgoProducer{s.client(b, kgo.TransactionalID(s.topic))}
	defer p.close()
	took, committed := newHistogram(), int64(0)
	one := func() {
		began := time.Now()
		require.NoError(b, p.client.BeginTransaction())
		require.NoError(b, p.send(value, records))
		require.NoError(b, p.client.EndTransaction(context.Background(), kgo.TryCommit))
		_ = took.RecordValue(int64(time.Since(began)))
		committed++
	}
	one() // waits for __transaction_state to be created, which would use up the time for warming up
	repeat(b, times, took, one)
	b.ReportMetric(float64(took.TotalCount())/b.Elapsed().Seconds(), "txns/s")
	report(b, took)
	s.requireCommitted(b, committed*records)
	s.requireRecords(b, committed*(records+1)) // a marker takes an offset
}

// requireCommitted checks that a read_committed consumer is given this many records.
func (s *speaker) requireCommitted(tb testing.TB, records int64) {
	consumer := s.client(tb, kgo.ConsumeTopics(s.topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(tb.Context(), time.Minute)
	defer cancel()
	read := int64(0)
	for read < records {
		fetches := consumer.PollFetches(ctx)
		require.NoError(tb, fetches.Err(), "after %d of %d records", read, records)
		read += int64(fetches.NumRecords())
	}
	require.Equal(tb, records, read)
}
