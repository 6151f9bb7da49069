package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/history"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/simulation"
)

// A workload is a set of clients that keep running across restarts: producers, a reader, and the members of a group.
type workload struct {
	server             string
	records            simulation.History
	billing            history.Group
	producers, readers sync.WaitGroup
	stopProducers      context.CancelFunc
	stopReaders        context.CancelFunc

	mu         sync.Mutex
	committed  map[int32]int64 // by partition, the highest offset
	violations []error
}

func startWorkload(t *testing.T, port int) *workload {
	w := &workload{server: fmt.Sprintf("127.0.0.1:%d", port), committed: map[int32]int64{}}
	producing, stopProducers := context.WithCancel(t.Context())
	reading, stopReaders := context.WithCancel(t.Context())
	w.stopProducers, w.stopReaders = stopProducers, stopReaders
	for i := range 3 {
		w.producers.Go(func() { w.produce(t, producing, fmt.Sprint("producer ", i)) })
	}
	w.readers.Go(func() { w.runMember(t, reading, "the one who stays") })
	w.readers.Go(func() {
		for n := 0; reading.Err() == nil; n++ {
			shift, end := context.WithTimeout(reading, time.Duration(1+rand.IntN(3000))*time.Millisecond)
			w.runMember(t, shift, fmt.Sprint("passer-by ", n))
			end()
		}
	})
	w.readers.Go(func() { w.read(t, reading, "reader", nil) })
	t.Cleanup(func() { stopProducers(); stopReaders(); w.producers.Wait(); w.readers.Wait() })
	return w
}

// finish returns when every sent record has its result, the group has consumed and committed all records, and
// the clients have stopped. The cluster must be up.
func (w *workload) finish(t *testing.T) {
	w.stopProducers()
	w.producers.Wait()
	require.Eventually(t, w.allCommitted, time.Minute, 5*time.Millisecond)
	w.stopReaders()
	w.readers.Wait()
}

func (w *workload) allCommitted() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for at, end := range w.records.Promised() {
		if w.committed[at.Partition] < end {
			return false
		}
	}
	return true
}

// check reads all records and committed offsets back, and returns the violations of the cluster's guarantees.
func (w *workload) check(t *testing.T) (simulation.Counts, []error) {
	admin := kadm.NewClient(w.client(t))
	listed, err := admin.ListEndOffsets(t.Context(), "orders")
	require.NoError(t, err)
	require.NoError(t, listed.Error())
	ends := map[int32]int64{}
	listed.Each(func(o kadm.ListedOffset) {
		if o.Offset > 0 {
			ends[o.Partition] = o.Offset
		}
	})
	w.read(t, t.Context(), "the last reader", ends)

	kept, err := admin.FetchOffsets(t.Context(), "billing")
	require.NoError(t, err)
	for partition, offset := range w.committed {
		if now, _ := kept.Lookup("orders", partition); now.At < offset {
			w.violations = append(w.violations, fmt.Errorf("billing had committed %d in orders-%d, and is at %d", offset, partition, now.At))
		}
	}
	tally, violations := w.records.Check()
	return tally, append(append(violations, w.violations...), w.billing.Broken()...)
}

// client returns a client that waits for the command to come back.
func (w *workload) client(t *testing.T, opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(w.server), kgo.MetadataMinAge(20*time.Millisecond), kgo.UnknownTopicRetries(-1), kgo.AlwaysRetryEOF(),
		kgo.RequestRetries(10_000), kgo.RetryTimeout(time.Minute), kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }))...)
	require.NoError(t, err)
	t.Cleanup(client.Close)
	return client
}

func (w *workload) produce(t *testing.T, ctx context.Context, name string) {
	client := w.client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MaxBufferedRecords(200))
	for n := 0; clock.Sleep(ctx, time.Millisecond) == nil; n++ {
		at := metadata.TopicPartition{Topic: "orders", Partition: rand.Int32N(6)}
		s := w.records.Begin(simulation.Send{Producer: name, Place: at, Value: fmt.Sprint(name, "/", n), Acks: -1, Idempotent: true})
		client.Produce(t.Context(), &kgo.Record{Topic: at.Topic, Partition: at.Partition, Key: make([]byte, 200), Value: []byte(s.Value)}, func(r *kgo.Record, err error) {
			if err != nil {
				w.records.Unknown(s)
				w.addViolation(fmt.Errorf("given up: %q: %w", s.Value, err))
				return
			}
			w.records.Acked(s, r.Offset)
		})
	}
	require.NoError(t, client.Flush(t.Context()))
}

// read reads every partition from its start until ctx ends, or up to ends if they are given.
func (w *workload) read(t *testing.T, ctx context.Context, name string, ends map[int32]int64) {
	from := map[int32]kgo.Offset{}
	for p := range int32(6) {
		from[p] = kgo.NewOffset().At(0)
	}
	client := w.client(t, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"orders": from}), kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	next := map[int32]int64{}
	for ctx.Err() == nil && (ends == nil || !maps.Equal(next, ends)) {
		fetches := client.PollFetches(ctx)
		fetches.EachError(func(_ string, partition int32, err error) {
			if loss := (*kgo.ErrDataLoss)(nil); errors.As(err, &loss) || errors.Is(err, kerr.OffsetOutOfRange) {
				w.addViolation(fmt.Errorf("lost: %s was told of orders-%d: %w", name, partition, err))
			}
		})
		fetches.EachRecord(func(r *kgo.Record) {
			next[r.Partition] = r.Offset + 1
			w.records.Saw(simulation.Read{
				Reader: name, Place: metadata.TopicPartition{Topic: r.Topic, Partition: r.Partition}, Offset: r.Offset, Epoch: r.LeaderEpoch,
				Value: string(r.Value), Numbered: fmt.Sprint(r.ProducerID, "/", r.ProducerEpoch), Final: ends != nil,
			})
		})
	}
}

func (w *workload) addViolation(violations error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.violations = append(w.violations, violations)
}

// runMember runs one group member, which consumes and commits until ctx ends.
func (w *workload) runMember(t *testing.T, ctx context.Context, name string) {
	m := w.billing.Join(name)
	defer m.Left()
	gone := func(_ context.Context, _ *kgo.Client, p map[string][]int32) { m.Revoked(p) }
	client := w.client(t, kgo.ConsumerGroup("billing"), kgo.SessionTimeout(10*time.Second), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.OnPartitionsRevoked(gone), kgo.OnPartitionsLost(gone),
		kgo.OnPartitionsAssigned(func(_ context.Context, cl *kgo.Client, p map[string][]int32) {
			id, generation := cl.GroupMetadata()
			m.Assigned(id, generation, p)
		}))
	defer client.CloseAllowingRebalance()
	for ctx.Err() == nil {
		client.PollRecords(ctx, 500).EachRecord(func(r *kgo.Record) { m.Delivered(r.Topic, r.Partition, r.Offset) })
		began, offsets := m.Committing(), client.UncommittedOffsets()
		client.CommitOffsetsSync(ctx, offsets, func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, resp *kmsg.OffsetCommitResponse, err error) {
			if err == nil {
				w.recordCommits(m, began, offsets["orders"], resp)
			}
		})
		client.AllowRebalance()
	}
}

// recordCommits records which offsets a member has committed.
func (w *workload) recordCommits(m *history.Member, began history.Began, offsets map[int32]kgo.EpochOffset, resp *kmsg.OffsetCommitResponse) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			if p.ErrorCode == 0 {
				m.Committed(began, topic.Topic, p.Partition, offsets[p.Partition].Offset)
				w.committed[p.Partition] = max(w.committed[p.Partition], offsets[p.Partition].Offset)
			}
		}
	}
}
