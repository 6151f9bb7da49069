package simulation

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/metadata"
)

// clientOptions returns options with short timeouts, so that a client notices changes of the cluster quickly.
func (r *run) clientOptions(more ...kgo.Opt) []kgo.Opt {
	more = append(more, r.loginOptions()...)
	return append(more, kgo.SeedBrokers(r.cluster.Addrs()...), kgo.Dialer(r.cluster.Dial),
		kgo.MetadataMinAge(20*time.Millisecond), kgo.MetadataMaxAge(5*time.Second),
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }),
		kgo.RequestTimeoutOverhead(time.Second), kgo.DialTimeout(time.Second))
}

// producerOptions returns options for a client that names partitions itself, and whose batches fit every segment.
func (r *run) producerOptions() []kgo.Opt {
	return r.clientOptions(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(largestBatch),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProduceRequestTimeout(2*time.Second), kgo.UnknownTopicRetries(-1))
}

// produce sends records until ctx ends, and waits for the outcome of each.
func (r *run) produce(ctx context.Context, id int, w Producer) {
	rng := rand.New(rand.NewPCG(r.plan.Seed, 100+uint64(id)))
	acks := kgo.AllISRAcks()
	if w.Acks == 1 {
		acks = kgo.LeaderAck()
	}
	opts := append(r.producerOptions(), kgo.RequiredAcks(acks))
	if !w.Idempotent {
		opts = append(opts, kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(1))
	}
	if w.GiveUp > 0 {
		opts = append(opts, kgo.RecordDeliveryTimeout(w.GiveUp))
	}
	cl, err := kgo.NewClient(opts...)
	if err != nil {
		r.errorf("producer: %v", err)
		return
	}
	defer cl.Close()
	partitions := r.plan.partitions()
	for n := 0; clock.Sleep(ctx, randomDuration(rng, 0, 2*w.Rest)) == nil; {
		for range 1 + rng.IntN(w.Burst) {
			n++
			r.send(cl, w, pickRandom(rng, partitions...), fmt.Sprintf("p%d", id), n, rng.IntN(2*w.Size))
		}
	}
	flush, cancel := context.WithTimeout(r.ctx, recoveryTimeout)
	defer cancel()
	if err := cl.Flush(flush); err != nil {
		r.errorf("producer %d still waits for responses %v after the last fault was healed: %v", id, recoveryTimeout, err)
	}
}

func (r *run) send(cl *kgo.Client, w Producer, to metadata.TopicPartition, producer string, n, padding int) {
	value := fmt.Sprintf("%s/%d", producer, n)
	begun := Send{Producer: producer, Place: to, Value: value, Acks: w.Acks, Idempotent: w.Idempotent}
	if keys := r.plan.topic(to.Topic).Keys; keys > 0 {
		begun.Key, begun.Tombstone = fmt.Sprint("key", padding%keys), padding%5 == 0
	}
	s := r.history.Begin(begun)
	record := &kgo.Record{Topic: to.Topic, Partition: to.Partition, Key: []byte(value), Value: []byte(strings.Repeat("x", padding))}
	if s.Key != "" {
		record.Key, record.Headers = []byte(s.Key), []kgo.RecordHeader{{Key: "value", Value: []byte(value)}}
		if s.Tombstone {
			record.Value = nil
		}
	}
	cl.Produce(context.Background(), record, func(rec *kgo.Record, err error) {
		if err != nil {
			r.history.Unknown(s)
			return
		}
		r.history.Acked(s, rec.Offset)
	})
}

// read follows every partition from its start, until ctx ends. From time to time
// it starts over as another reader.
func (r *run) read(ctx context.Context, id int) {
	rng := rand.New(rand.NewPCG(r.plan.Seed, 200+uint64(id)))
	for incarnation := 0; ctx.Err() == nil; incarnation++ {
		some, cancel := context.WithTimeout(ctx, millis(rng, 500, 20_000))
		r.consume(some, fmt.Sprintf("reader %d.%d", id, incarnation), nil)
		cancel()
	}
}

// consume reads until ctx ends, or until it has reached ends if they are given. It begins at the log
// start of partitions whose records may be deleted, and at offset 0 of others. complete is false if
// the reader was told that records are gone, which may happen in topics with retention.
func (r *run) consume(ctx context.Context, name string, ends map[metadata.TopicPartition]int64) (complete bool) {
	var from map[string]map[int32]kgo.Offset
	for _, p := range r.plan.partitions() {
		start := kgo.NewOffset().At(0)
		if r.plan.topic(p.Topic).Forgets {
			start = start.AtStart()
		}
		innerMap(&from, p.Topic)[p.Partition] = start
	}
	cl, err := kgo.NewClient(r.clientOptions(kgo.ConsumePartitions(from), kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.FetchMaxWait(50*time.Millisecond))...) // With a long wait, the next records may be deleted before they are fetched.
	if err != nil {
		r.errorf("reader: %v", err)
		return true
	}
	defer cl.Close()
	at := map[metadata.TopicPartition]int64{}
	for ctx.Err() == nil && (ends == nil || !reachedEnds(at, ends)) {
		fetches, lost := cl.PollFetches(ctx), false
		fetches.EachError(func(topic string, partition int32, err error) {
			if !isDataLoss(err, at[metadata.TopicPartition{Topic: topic, Partition: partition}]) {
				return
			}
			lost = true
			if ends != nil && r.plan.topic(topic).Retention == 0 {
				r.errorf("%s was told that what it had read of %s-%d is gone: %v", name, topic, partition, err)
			}
		})
		if lost {
			return false // Records that came with the error were fetched after the client had reset its position.
		}
		fetches.EachRecord(func(rec *kgo.Record) {
			to := metadata.TopicPartition{Topic: rec.Topic, Partition: rec.Partition}
			at[to] = rec.Offset + 1
			r.history.Saw(Read{
				Reader: name, Place: to, Offset: rec.Offset, Epoch: rec.LeaderEpoch, Value: valueOf(rec), Key: keyOf(rec),
				Numbered: fmt.Sprint(rec.ProducerID, "/", rec.ProducerEpoch), Final: ends != nil,
			})
		})
	}
	return true
}

// valueOf returns the Send.Value that identifies a record.
func valueOf(rec *kgo.Record) string {
	if len(rec.Headers) > 0 {
		return string(rec.Headers[0].Value)
	}
	return string(rec.Key)
}

// keyOf returns the key of a record of a compacted topic, and "" for other records.
func keyOf(rec *kgo.Record) string {
	if len(rec.Headers) > 0 {
		return string(rec.Key)
	}
	return ""
}

func reachedEnds(at, ends map[metadata.TopicPartition]int64) bool {
	for partition, end := range ends {
		if at[partition] < end {
			return false
		}
	}
	return true
}

// isDataLoss reports whether err tells a reader that records below next, which it has already read, are gone.
// A leader that does not know yet that it was replaced reports this for all records that its successor accepted. kgo
// believes it after a while, as it would with Kafka. Once all faults are healed, no broker may report this.
//
// kgo also reports losses that are none. It remembers the epoch of the last record that it received.
// After that record, compaction may have left only empty batches of later epochs. When the leader
// changes, the client goes back to where its epoch ended, and reports the offsets in between as lost.
// It received no record there, so nothing that it read is gone. An ErrDataLoss that does not move the
// client back has another cause: the records that it read may have been replaced.
func isDataLoss(err error, next int64) bool {
	var loss *kgo.ErrDataLoss
	if errors.As(err, &loss) {
		return loss.ResetTo < next || loss.ResetTo >= loss.ConsumedTo
	}
	return errors.Is(err, kerr.OffsetOutOfRange)
}
