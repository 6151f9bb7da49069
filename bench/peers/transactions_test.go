package peers

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/internal/kafka/kgohook"
)

const perTransaction = 100

// BenchmarkTransactions measures how many transactions one producer commits per second, and the time from the start of
// each until the commit response. Each has 100 records for one partition. It starts right after the previous commit
// response, so it also waits for the previous marker. An operation is 1,000 transactions, or as many as fit into
// maxOperationTime.
//
// Kafka responds to a commit before it has written the marker. The partition leader's request to add the partition to
// the next transaction then fails with CONCURRENT_TRANSACTIONS, and it retries after
// add.partitions.to.txn.retry.backoff.ms. With the default of 20 ms that wait is most of a transaction's time. So the
// benchmarks set it to 1 ms, and -kafka-txn-backoff 20ms restores it.
func BenchmarkTransactions(b *testing.B) {
	for _, record := range []struct {
		name string
		size int
	}{{"record=100B", 100}, {"record=1KiB", 1 << 10}} {
		measure := func(b *testing.B, c cluster) { transactions(b, c.(*kafkaAPICluster), payload(record.size)) }
		b.Run(record.name+"/on=memory", func(b *testing.B) {
			usedHeap.runEach(b, []system{kfakeInMemory(), brokersimSystem(3, "memory")}, 1, measure)
		})
		b.Run(record.name+"/on=disk", func(b *testing.B) {
			usedHeap.runEach(b, []system{kfakeOnDisk(), brokersimSystem(3, "disk"), kafka()}, 1, measure)
		})
	}
}

func transactions(b *testing.B, s *kafkaAPICluster, value []byte) {
	const times, records = 1_000, perTransaction
	p := kgoProducer{s.client(b, kgo.TransactionalID(s.topic), kgohook.AwaitPartitions())}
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

// BenchmarkConcurrentTransactions is BenchmarkTransactions with 16 producers, six partitions and records of 100 bytes.
// While one producer waits, the others work. An operation lasts maxOperationTime.
func BenchmarkConcurrentTransactions(b *testing.B) {
	measure := func(b *testing.B, c cluster) {
		s := c.(*kafkaAPICluster)
		producers := s.transactionalProducers(b)
		warm := transactFor(b, producers, 0) + transactFor(b, producers, maxOperationTime/4)
		committed := int64(0)
		for b.Loop() {
			committed += transactFor(b, producers, maxOperationTime)
		}
		b.ReportMetric(float64(committed)/b.Elapsed().Seconds(), "txns/s")
		for _, p := range producers {
			p.close()
		}
		s.requireCommitted(b, (warm+committed)*perTransaction)
	}
	b.Run("on=memory", func(b *testing.B) {
		usedHeap.runEach(b, []system{kfakeInMemory(), brokersimSystem(3, "memory")}, 6, measure)
	})
	b.Run("on=disk", func(b *testing.B) {
		usedHeap.runEach(b, []system{brokersimSystem(3, "disk"), kafka()}, 6, measure)
	})
}

// transactionalProducers returns 16 producers. Each has a transactional id of its own, and writes to one of six partitions.
func (c *kafkaAPICluster) transactionalProducers(tb testing.TB) (producers []kgoProducer) {
	for i := range 16 {
		partitioner := kgo.BasicConsistentPartitioner(func(string) func(*kgo.Record, int) int {
			return func(_ *kgo.Record, partitions int) int { return i % partitions }
		})
		producers = append(producers, kgoProducer{c.client(tb, kgo.TransactionalID(fmt.Sprint(c.topic, "-", i)), kgohook.AwaitPartitions(), kgo.RecordPartitioner(partitioner))})
	}
	return producers
}

// transactFor lets each producer commit transactions until d has passed, but at least one. It returns their number.
func transactFor(tb testing.TB, producers []kgoProducer, d time.Duration) int64 {
	errs, value, end := make([]error, len(producers)), payload(100), time.Now().Add(d)
	var committed atomic.Int64
	var wg sync.WaitGroup
	for i, p := range producers {
		wg.Go(func() {
			for more := true; more; more = errs[i] == nil && time.Now().Before(end) {
				errs[i] = p.transact(value)
				committed.Add(1)
			}
		})
	}
	wg.Wait()
	require.NoError(tb, errors.Join(errs...))
	return committed.Load()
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

// requireCommitted checks that a read_committed consumer is given this many records.
func (c *kafkaAPICluster) requireCommitted(tb testing.TB, records int64) {
	consumer := c.client(tb, kgo.ConsumeTopics(c.topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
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
