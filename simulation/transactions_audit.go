package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/history"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/metadata"
)

// startTransactions runs the plan's programs and their readers. When ctx ends the writers crash and
// leave their transactions open. Call finish once the cluster is healed: it checks that these
// transactions end, and that the copiers reach the end of entriesTopic.
func (r *run) startTransactions(ctx context.Context) (finish func()) {
	t := r.plan.Transactions
	if t == nil {
		return func() {}
	}
	newRand := func(n int) *rand.Rand { return rand.New(rand.NewPCG(r.plan.Seed, 300+uint64(n))) }
	copying, stop := context.WithCancel(context.Background())
	healed := make(chan struct{})
	var all sync.WaitGroup
	all.Go(func() { r.compactInternalTopics(ctx) })
	all.Go(func() { r.changeProtocol(ctx) })
	all.Go(func() { r.produceNonTransactional(ctx, copying, healed, newRand(0)) })
	all.Go(func() {
		for incarnation, rng := 0, newRand(1); ctx.Err() == nil; incarnation++ {
			some, cancel := context.WithTimeout(ctx, millis(rng, 1000, 10_000))
			r.readCommitted(some, r.records.Reader(fmt.Sprint("committed reader ", incarnation)), pickRandom[int32](rng, 1500, 1<<20))
			cancel()
		}
	})
	for i, planned := range t.Programs {
		p, until := &program{Program: planned, run: r, epochs: map[int64]int16{}}, ctx
		if p.Copies {
			until = copying
		}
		all.Go(func() { p.keepRunning(ctx, until, newRand(2+i)) })
	}
	return func() {
		r.checkTransactionsEnd()
		close(healed)
		r.readAllCommitted("final reader")
		stop()
		all.Wait()
	}
}

// changeProtocol switches the cluster to the other transaction.version at the planned time, and retries until that succeeds.
func (r *run) changeProtocol(ctx context.Context) {
	t := r.plan.Transactions
	for wait := t.Change; wait > 0 && clock.Sleep(ctx, wait) == nil; wait = 200 * time.Millisecond {
		if r.cluster.SetFeature(ctx, versionFeature, int(metadata.TV1+metadata.TV2-t.Version)) == nil {
			return
		}
	}
}

// compactInternalTopics gives __transaction_state and __consumer_offsets small segments as soon as they
// exist, so that they get compacted during the run.
func (r *run) compactInternalTopics(ctx context.Context) {
	cl, err := kgo.NewClient(r.clientOptions()...)
	if err != nil {
		r.errorf("client: %v", err)
		return
	}
	defer cl.Close()
	small := []kadm.AlterConfig{{Name: "segment.bytes", Value: new("4096")}}
	for clock.Sleep(ctx, 500*time.Millisecond) == nil {
		done, err := kadm.NewClient(cl).AlterTopicConfigs(ctx, small, metadata.TransactionsTopic, metadata.OffsetsTopic)
		if err == nil && !slices.ContainsFunc(done, func(d kadm.AlterConfigsResponse) bool { return d.Err != nil }) {
			return
		}
	}
}

// lastID is the prefix of the id of the record that tells readers where a partition ends.
const lastID = "last/"

// produceNonTransactional writes plain records between those of the writers until ctx ends, and a
// last one to each partition when all is healed.
func (r *run) produceNonTransactional(ctx, stop context.Context, healed <-chan struct{}, rng *rand.Rand) {
	cl, err := kgo.NewClient(r.producerOptions()...)
	if err != nil {
		r.errorf("producer: %v", err)
		return
	}
	defer cl.Close()
	producer := r.records.Producer("plain")
	send := func(to metadata.TopicPartition, id string) {
		s := producer.Sending(to.Topic, id)
		cl.Produce(stop, recordOf(to.Topic, to.Partition, id, 0), func(rec *kgo.Record, err error) {
			if err == nil {
				s.Acked(rec.Partition, rec.Offset)
			}
		})
	}
	partitions := r.plan.partitionsOf(func(t Topic) bool { return t.Name == entriesTopic || t.Name == balancesTopic })
	for n := 0; clock.Sleep(ctx, millis(rng, 50, 1000)) == nil; n++ {
		send(pickRandom(rng, partitions...), fmt.Sprint("plain/", n))
	}
	<-healed
	for _, at := range partitions {
		send(at, fmt.Sprint(lastID, at))
	}
	<-stop.Done()
}

// markerRound is how long it may take from a Prepare record to the last marker in a healed cluster.
const markerRound = time.Second

// checkTransactionsEnd checks that the open transactions in all partitions end within a timeout and a scan.
func (r *run) checkTransactionsEnd() {
	t := r.plan.Transactions
	ctx, cancel := context.WithTimeout(r.ctx, t.Timeout+t.Scan+markerRound)
	defer cancel()
	for _, p := range r.cluster.Snapshot().Partitions {
		if err := r.cluster.Wait(ctx, brokersim.LastStable(p.Topic, p.Partition, p.HighWatermark)); err != nil {
			r.errorf("a transaction is still open a timeout and a scan after the last fault was healed: %v", err)
			return
		}
	}
}

// readAllCommitted reads the transactional topics to their ends, and checks that no committed record is missing.
func (r *run) readAllCommitted(name string) {
	ctx, cancel := context.WithTimeout(r.ctx, recoveryTimeout)
	defer cancel()
	reader := r.records.Reader(name)
	if left := r.readCommitted(ctx, reader, 1<<20); len(left) > 0 {
		r.errorf("%s has not received the last records of %v after %v", name, left, recoveryTimeout)
		return
	}
	for _, topic := range []string{entriesTopic, copiesTopic, balancesTopic} {
		reader.Finished(topic)
	}
	if in, out := r.records.Count(entriesTopic).Read, r.records.Count(copiesTopic).Read; in != out {
		r.errorf("%d records of %s have %d copies", in, entriesTopic, out)
	}
}

// readCommitted reads from the start, some bytes at a time. It stops when ctx ends, or when it has read the last
// record of every partition that is expected to have one. It returns the partitions whose last record it has not read.
func (r *run) readCommitted(ctx context.Context, reader *history.Reader, bytes int32) (left []metadata.TopicPartition) {
	left = r.plan.partitionsOf(func(t Topic) bool { return t.Transactional && t.Name != recentTopic })
	cl, err := kgo.NewClient(r.clientOptions(kgo.ConsumeTopics(entriesTopic, copiesTopic, balancesTopic, recentTopic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.FetchMaxPartitionBytes(bytes), kgo.FetchMaxWait(300*time.Millisecond))...)
	if err != nil {
		r.errorf("reader: %v", err)
		return left
	}
	defer cl.Close()
	for ctx.Err() == nil && len(left) > 0 {
		cl.PollFetches(ctx).EachRecord(func(rec *kgo.Record) {
			id := idOf(rec)
			reader.Read(rec.Topic, rec.Partition, rec.Offset, id)
			if strings.HasPrefix(id, lastID) {
				left = slices.DeleteFunc(left, func(at metadata.TopicPartition) bool { return at.Topic == rec.Topic && at.Partition == rec.Partition })
			}
		})
	}
	return left
}
