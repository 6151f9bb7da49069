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
	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/metadata"
)

// transactionsAtWork makes the plan's programs and their readers work. When ctx ends the writers
// die, with whatever they have open. finish is for a healed cluster: it checks that these
// transactions end, and that the copiers come to the end of entries.
func (r *run) transactionsAtWork(ctx context.Context) (finish func()) {
	t := r.plan.Transactions
	if t == nil {
		return func() {}
	}
	draws := func(n int) *rand.Rand { return rand.New(rand.NewPCG(r.plan.Seed, 300+uint64(n))) }
	copying, stop := context.WithCancel(context.Background())
	healed := make(chan struct{})
	var all sync.WaitGroup
	all.Go(func() { r.compactInternalTopics(ctx) })
	all.Go(func() { r.changeProtocol(ctx) })
	all.Go(func() { r.mingle(ctx, copying, healed, draws(0)) })
	all.Go(func() {
		for life, rng := 0, draws(1); ctx.Err() == nil; life++ {
			some, cancel := context.WithTimeout(ctx, millis(rng, 1000, 10_000))
			r.readCommitted(some, r.records.Reader(fmt.Sprint("committed reader ", life)), pick[int32](rng, 1500, 1<<20))
			cancel()
		}
	})
	for i, drawn := range t.Programs {
		p, until := &program{Program: drawn, run: r, epochs: map[int64]int16{}}, ctx
		if p.Copies {
			until = copying
		}
		all.Go(func() { p.keepRunning(ctx, until, draws(2+i)) })
	}
	return func() {
		r.nothingIsHeld()
		close(healed)
		r.readAllCommitted("final reader")
		stop()
		all.Wait()
	}
}

// changeProtocol tells the cluster to take the other protocol when it is time, until it has.
func (r *run) changeProtocol(ctx context.Context) {
	t := r.plan.Transactions
	for wait := t.Change; wait > 0 && clock.Sleep(ctx, wait) == nil; wait = 200 * time.Millisecond {
		if r.cluster.SetFeature(ctx, versionFeature, int(metadata.TV1+metadata.TV2-t.Version)) == nil {
			return
		}
	}
}

// compactInternalTopics gives small segments to the topics that ids and offsets are loaded from,
// as soon as they exist.
func (r *run) compactInternalTopics(ctx context.Context) {
	cl, err := kgo.NewClient(r.clientOptions()...)
	if err != nil {
		r.wrong("client: %v", err)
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

// lastID begins the id of the record that tells readers where a partition ends.
const lastID = "last/"

// mingle writes records outside of transactions between those of the writers until ctx ends, and a
// last one to each partition when all is healed.
func (r *run) mingle(ctx, stop context.Context, healed <-chan struct{}, rng *rand.Rand) {
	cl, err := kgo.NewClient(r.producerOptions()...)
	if err != nil {
		r.wrong("producer: %v", err)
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
	places := r.plan.placesOf(func(t Topic) bool { return t.Name == entries || t.Name == balances })
	for n := 0; clock.Sleep(ctx, millis(rng, 50, 1000)) == nil; n++ {
		send(pick(rng, places...), fmt.Sprint("plain/", n))
	}
	<-healed
	for _, at := range places {
		send(at, fmt.Sprint(lastID, at))
	}
	<-stop.Done()
}

// markerRound is how long it may take from a decision to its last marker in a healed cluster.
const markerRound = time.Second

// nothingIsHeld checks that whatever is open in any partition has ended after a timeout and a scan.
func (r *run) nothingIsHeld() {
	t := r.plan.Transactions
	ctx, cancel := context.WithTimeout(r.ctx, t.Timeout+t.Scan+markerRound)
	defer cancel()
	for _, p := range r.cluster.Snapshot().Partitions {
		if err := r.cluster.Wait(ctx, brokersim.LastStable(p.Topic, p.Partition, p.HighWatermark)); err != nil {
			r.wrong("held: a timeout and a scan after the last fault was healed: %v", err)
			return
		}
	}
}

// readAllCommitted reads back all that must have stayed.
func (r *run) readAllCommitted(name string) {
	ctx, cancel := context.WithTimeout(r.ctx, patience)
	defer cancel()
	reader := r.records.Reader(name)
	if left := r.readCommitted(ctx, reader, 1<<20); len(left) > 0 {
		r.wrong("%s has not been given the last records of %v after %v", name, left, patience)
		return
	}
	for _, topic := range []string{entries, copies, balances} {
		reader.Finished(topic)
	}
	if in, out := r.records.Count(entries).Read, r.records.Count(copies).Read; in != out {
		r.wrong("%d entries have %d copies", in, out)
	}
}

// readCommitted reads from the start, some bytes at a time, until ctx ends or it has the last
// record of each partition that gets one. It returns those of which it has not.
func (r *run) readCommitted(ctx context.Context, reader *history.Reader, bytes int32) (left []metadata.TopicPartition) {
	left = r.plan.placesOf(func(t Topic) bool { return t.Transactional && t.Name != recent })
	cl, err := kgo.NewClient(r.clientOptions(kgo.ConsumeTopics(entries, copies, balances, recent), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.FetchMaxPartitionBytes(bytes), kgo.FetchMaxWait(300*time.Millisecond))...)
	if err != nil {
		r.wrong("reader: %v", err)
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
