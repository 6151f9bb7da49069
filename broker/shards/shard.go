package shards

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/replication"
)

// A Format says how the records R of a log look, and how they add up to a table T. The zero value
// of T is an empty table.
type Format[T, R any] struct {
	// NoOp is the key of a tombstone that deletes nothing. Every leader begins with one.
	NoOp   []byte
	Encode func(R) record.KeyValue
	// Decode returns false for a record that says nothing about the table. One that cannot be
	// decoded is passed over. The bytes are not its own.
	Decode func(record.KeyValue) (r R, ok bool, err error)
	// Apply applies a record, which is or will be at the given offset, to the table.
	Apply func(table *T, r R, offset int64)
	// Finishes reports whether a record only finishes what an earlier record began. Like a tombstone, such a
	// record is written even if it exceeds the log's limit for a batch. If Finishes is nil, there are none.
	Finishes func(R) bool

	// These two are for a log that takes part in transactions, and nil for any other. Hold is Apply
	// for a record of a producer's transaction, and End applies the marker that ends one.
	Hold func(table *T, r R, offset, producerID int64)
	End  func(table *T, m metadata.Marker, offset int64)
}

// apply applies a record of a producer's transaction, or of metadata.NoProducer.
func (f *Format[T, R]) apply(table *T, r R, offset int64, p metadata.Producer) {
	if p == metadata.NoProducer || f.Hold == nil {
		f.Apply(table, r, offset)
	} else {
		f.Hold(table, r, offset, p.ID)
	}
}

// A Shard is the table of a log that this broker leads, in one leader epoch. It is written by
// whoever holds its slot: from the decision what to write to the end of the append. Embed a *Shard
// to add what a role remembers beside the table.
type Shard[T, R any] struct {
	*Leadership
	format Format[T, R]
	slot   chan struct{}

	mu    sync.Mutex // a leaf; guards table
	table *T
}

// NewShard returns a shard that has yet to be loaded.
func NewShard[T, R any](l *Leadership, f Format[T, R]) *Shard[T, R] {
	return &Shard[T, R]{Leadership: l, format: f, slot: make(chan struct{}, 1), table: new(T)}
}

// OnLoad does nothing. A type that embeds the shard can have an OnLoad of its own.
func (s *Shard[T, R]) OnLoad() {}

// View calls f with the table, which no other goroutine uses meanwhile. f must not wait. What it
// sees may not be committed yet: see AwaitCommitted.
func (s *Shard[T, R]) View(f func(table *T)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f(s.table)
}

// Write appends the records that decide returns, and applies them to the table. decide sees the
// effect of every earlier write, committed or not; like the f of View it must not wait. Its error is
// that of Write, and then nothing is written. The records become one batch, unless all of them are
// tombstones: those are split by the log's limit. pending is nil if nothing was written. Otherwise the
// caller must call its Await, which also sees to a sync that the append owes. Other errors are those of
// ClientError, and ErrCoordinatorLoadInProgress. If a later batch of tombstones fails, Write returns the
// error together with the pending of the earlier batches, which needs no Await.
func (s *Shard[T, R]) Write(ctx context.Context, decide func(table *T) ([]R, error)) (pending *Pending, err error) {
	return s.WriteFor(ctx, Transaction{Producer: metadata.NoProducer}, decide)
}

// A Transaction is that of a producer which may write to the shard's partition.
type Transaction struct {
	Producer metadata.Producer
	Ticket   replication.Ticket
}

// WriteFor is Write within a transaction.
func (s *Shard[T, R]) WriteFor(ctx context.Context, tx Transaction, decide func(table *T) ([]R, error)) (pending *Pending, err error) {
	if err := s.takeLoaded(ctx); err != nil {
		return nil, err
	}
	defer s.release()
	s.mu.Lock()
	records, err := decide(s.table)
	s.mu.Unlock()
	if err != nil {
		return nil, err
	}
	return s.append(ctx, tx, records)
}

// Mark appends the marker that ends a transaction, and applies it to the table before anybody can
// hear of it (KAFKA-17507). Otherwise it is Replica.AppendMarker.
func (s *Shard[T, R]) Mark(ctx context.Context, m metadata.Marker) (replication.Appended, error) {
	if err := s.takeLoaded(ctx); err != nil {
		return replication.Appended{}, err
	}
	defer s.release()
	a, err := s.Replica.AppendMarker(ctx, s.Epoch, m, time.Now())
	if err == nil {
		s.View(func(table *T) { s.format.End(table, m, a.BaseOffset) })
	}
	return a, err
}

// Fits reports whether a batch with this one record is within the log's limit.
func (s *Shard[T, R]) Fits(r R) bool {
	return len(record.BatchOf([]record.KeyValue{s.format.Encode(r)}, 0)) <= s.Replica.Log().MaxBatchBytes()
}

// append writes records and applies them to the table. The caller holds the slot.
func (s *Shard[T, R]) append(ctx context.Context, tx Transaction, records []R) (pending *Pending, err error) {
	kvs, anySize := make([]record.KeyValue, len(records)), true
	for i, r := range records {
		kvs[i] = s.format.Encode(r)
		anySize = anySize && (kvs[i].Value == nil || s.format.Finishes != nil && s.format.Finishes(r))
	}
	for _, batch := range batchesOf(kvs, s.Replica.Log().MaxBatchBytes()) {
		a, err := s.appendBatch(ctx, tx, batch, anySize)
		if err != nil {
			s.waited()
			if pending != nil {
				err = errors.Join(err, s.Replica.AwaitSynced(pending.appended))
			}
			return pending, ClientError(err)
		}
		s.mu.Lock()
		for i := range batch {
			s.format.apply(s.table, records[i], a.BaseOffset+int64(i), tx.Producer)
		}
		s.mu.Unlock()
		records = records[len(batch):]
		pending = &Pending{s.Leadership, a}
	}
	return pending, nil
}

func (s *Shard[T, R]) appendBatch(ctx context.Context, tx Transaction, kvs []record.KeyValue, anySize bool) (replication.Appended, error) {
	switch now := time.Now(); {
	case tx.Producer != metadata.NoProducer:
		return s.Replica.AppendTransactional(ctx, s.Epoch, record.TransactionalBatchOf(kvs, now.UnixMilli(), tx.Producer), tx.Ticket, acksAll, now)
	case anySize:
		return s.Replica.AppendAnySize(ctx, s.Epoch, record.BatchOf(kvs, now.UnixMilli()), acksAll, now)
	default:
		return s.Replica.AppendIn(ctx, s.Epoch, record.BatchOf(kvs, now.UnixMilli()), acksAll, now)
	}
}

// acksAll is the acks of an append that the in-sync replicas are to commit.
const acksAll = -1

const (
	// maxTombstoneBatch bounds a batch of tombstones in a log whose own limit is higher.
	maxTombstoneBatch = 256 << 10
	// tombstoneOverhead is an upper bound on the bytes of a tombstone without its key.
	tombstoneOverhead = 19
)

// batchesOf divides the records of one write into batches. They stay together unless all of them are tombstones,
// which do not depend on each other. Only a batch with a single tombstone may then exceed limit.
func batchesOf(kvs []record.KeyValue, limit int) (batches [][]record.KeyValue) {
	if slices.ContainsFunc(kvs, func(kv record.KeyValue) bool { return kv.Value != nil }) {
		return [][]record.KeyValue{kvs}
	}
	room := 0
	for _, kv := range kvs {
		size := len(kv.Key) + tombstoneOverhead
		if size > room {
			batches, room = append(batches, nil), min(limit, maxTombstoneBatch)-record.HeaderSize
		}
		batches[len(batches)-1] = append(batches[len(batches)-1], kv)
		room -= size
	}
	return batches
}

// Barrier waits until every write that was decided before is appended.
func (s *Shard[T, R]) Barrier(ctx context.Context) error {
	if err := s.take(ctx); err != nil {
		return err
	}
	s.release()
	return nil
}

// take waits for the slot; it fails if ctx or the leadership ends first.
func (s *Shard[T, R]) take(ctx context.Context) error {
	select {
	case s.slot <- struct{}{}:
		return nil
	case <-s.Context.Done():
		return s.over()
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", metadata.ErrCoordinatorNotAvailable, context.Cause(ctx))
	}
}

// takeLoaded is take for a writer, who needs the whole table.
func (s *Shard[T, R]) takeLoaded(ctx context.Context) error {
	if err := s.take(ctx); err != nil {
		return err
	}
	if !s.ready() {
		s.release()
		return cmp.Or(s.Err(), metadata.ErrCoordinatorLoadInProgress)
	}
	return nil
}

func (s *Shard[T, R]) release() { <-s.slot }
