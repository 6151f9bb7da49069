package peers

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

const perTransaction = 100

// BenchmarkTransactions measures how many transactions one producer commits per second, and the time from the start of
// each until the commit response. Each has 100 records for one partition. It starts right after the previous commit
// response, so it also waits for the previous marker. An operation is 1,000 transactions, or as many as fit into
// maxOperationTime.
func BenchmarkTransactions(b *testing.B) {
	for _, record := range []struct {
		name string
		size int
	}{{"record=100B", 100}, {"record=1KiB", 1 << 10}} {
		measure := func(b *testing.B, c cluster) { transactions(b, c.(*kafkaAPICluster), payload(record.size)) }
		b.Run(record.name+"/on=memory", func(b *testing.B) {
			smallHeap.runEach(b, []system{kfakeInMemory(), brokersimSystem(3, "memory")}, 1, measure)
		})
		b.Run(record.name+"/on=disk", func(b *testing.B) {
			smallHeap.runEach(b, []system{kfakeOnDisk(), brokersimSystem(3, "disk"), kafkaForTransactions()}, 1, measure)
		})
	}
}

func transactions(b *testing.B, s *kafkaAPICluster, value []byte) {
	const times, records = 1_000, perTransaction
	p := kgoProducer{s.client(b, kgo.TransactionalID(s.topic))}
	defer p.close()
	took, committed := newHistogram(), int64(0)
	one := func() {
		began := time.Now()
		require.NoError(b, p.transact(value))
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

func (p kgoProducer) transact(value []byte) error {
	if err := p.client.BeginTransaction(); err != nil {
		return err
	}
	if err := p.send(value, perTransaction); err != nil {
		return err
	}
	return p.client.EndTransaction(context.Background(), kgo.TryCommit)
}

// kafkaForTransactions returns Apache Kafka with the JIT compiler also warmed up for transactions.
func kafkaForTransactions() system {
	c := kafka()
	c.start = func(tb testing.TB, partitions int) cluster {
		k := warmKafka(tb)
		k.warmTransactionsOnce.Do(func() { warmTransactions(tb, k) })
		return newTopic(tb, k, partitions)
	}
	return c
}

// warmTransactions runs transactions for thirty seconds. It uses many producers, because a single one mostly waits.
func warmTransactions(tb testing.TB, k *kafkaNodes) {
	s := newTopic(tb, k, warmPartitions)
	defer s.close()
	errs, value, end := make([]error, 16), payload(100), time.Now().Add(30*time.Second)
	var wg sync.WaitGroup
	for i := range errs {
		p := kgoProducer{s.client(tb, kgo.TransactionalID(fmt.Sprint("warm-", i)))}
		wg.Go(func() {
			defer p.close()
			for errs[i] == nil && time.Now().Before(end) {
				errs[i] = p.transact(value)
			}
		})
	}
	wg.Wait()
	require.NoError(tb, errors.Join(errs...))
}

// requireCommitted checks that a read_committed consumer is given this many records.
func (s *kafkaAPICluster) requireCommitted(tb testing.TB, records int64) {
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
