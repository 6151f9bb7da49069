package rocketmq

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/kafka/kgohook"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

const (
	transactionalID = "__rocketmq_gateway"
	// stepTimeout limits one read or transaction of the scheduler.
	stepTimeout = 5 * time.Second
	// rejectedDelay is how long a message waits after its topic has rejected it.
	rejectedDelay = time.Minute
	// producerPoll is how often the scheduler looks for a producer to ask, while a group has none.
	producerPoll = time.Second
)

var pendingQueue = queue{topic: PendingTopic}

// A scheduler moves messages from PendingTopic to their queues. Its index comes from that log alone. After any failure
// it fences its earlier transactions and reads the log to the end, which tells it whether the last one took effect.
type scheduler struct {
	g         *Gateway
	decisions chan decision
	wake      chan struct{} // one slot: written has changed
	ready     chan struct{} // closed after the first recovery
	keyPrefix string        // differs from that of every earlier gateway; set before ready is closed
	keys      atomic.Int64
	size      atomic.Int64 // of the index, and of the messages that it has yet to get

	mu        sync.Mutex
	written   int64 // the offset after the newest record that is known to be in PendingTopic
	truncated bool  // PendingTopic has lost records since the index was begun, so its offsets may have new ones

	// Only the goroutine of run uses the rest.
	index        *index
	topicID      [16]byte
	position     int64         // the next offset to apply to the index
	recent       []*kgo.Record // the last fetch of read, which often holds the next messages too
	producer     *kgo.Client   // transactional; nil while a recovery is needed
	stopProducer context.CancelFunc
}

func newScheduler(g *Gateway) *scheduler {
	return &scheduler{g: g, decisions: make(chan decision, 1024), wake: make(chan struct{}, 1), ready: make(chan struct{}), index: newIndex()}
}

// hold stores a message until it is due or decided, and returns its offset in PendingTopic.
func (s *scheduler) hold(ctx context.Context, p placement) (int64, error) {
	select {
	case <-s.ready:
	case <-ctx.Done():
		return 0, fmt.Errorf("the gateway has not yet been able to read %s: %w", PendingTopic, ctx.Err())
	}
	if s.size.Load() >= maxPending {
		why := fmt.Sprintf("%d such messages are waiting, which is the limit; send it later", maxPending)
		return 0, &rejection{remoting.NotAvailable, "a delayed or transactional RocketMQ message", why}
	}
	if _, err := s.g.store.ensure(ctx, PendingTopic, 1); err != nil {
		return 0, err
	}
	r := toPendingRecord(p, fmt.Sprintf("%s-%d", s.keyPrefix, s.keys.Add(1)), time.Now())
	if err := s.write(ctx, r); err != nil {
		return 0, err
	}
	s.size.Add(1)
	return r.Offset, nil
}

// write appends a record to PendingTopic, and tells the scheduler. If the record gets an offset that was in use before,
// the log has lost its end, as it does when all replicas lose power.
func (s *scheduler) write(ctx context.Context, r *kgo.Record) error {
	before, _ := s.logState()
	return s.g.store.append(ctx, PendingTopic, []*kgo.Record{r}, func(offset int64) {
		s.mu.Lock()
		s.written, s.truncated = max(s.written, offset+1), s.truncated || offset < before
		s.mu.Unlock()
		select {
		case s.wake <- struct{}{}:
		default:
		}
	})
}

func (s *scheduler) logState() (written int64, truncated bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.written, s.truncated
}

func (s *scheduler) run(ctx context.Context) {
	defer s.dropProducer()
	var decided []decision
	for ctx.Err() == nil {
		for range len(s.decisions) {
			decided = append(decided, <-s.decisions)
		}
		// A producer decides a half message only after it is written, so the index now gets every decided message.
		s.synchronize(ctx)
		for _, d := range decided {
			s.index.decide(d, time.Now())
		}
		checks, releases := s.index.due(time.Now())
		for _, e := range checks {
			s.checkBack(ctx, e)
		}
		for _, entries := range releases {
			s.releaseAll(ctx, entries)
		}
		s.recent = nil
		s.size.Store(int64(len(s.index.byKey)))
		decided = s.await(ctx)
	}
}

// await waits until there may be work. It returns the decision that ended the wait, if one did.
func (s *scheduler) await(ctx context.Context) []decision {
	var due <-chan time.Time
	if next, ok := s.index.next(); ok {
		timer := time.NewTimer(time.Until(next))
		defer timer.Stop()
		due = timer.C
	}
	select {
	case d := <-s.decisions:
		return []decision{d}
	case <-s.wake:
	case <-due:
	case <-ctx.Done():
	}
	return nil
}

// synchronize returns when the scheduler has a producer and its index is up to date, or when ctx ends.
func (s *scheduler) synchronize(ctx context.Context) {
	for ctx.Err() == nil {
		var err error
		if s.producer == nil {
			err = s.fence(ctx)
		}
		if err == nil {
			err = s.catchUp(ctx)
		}
		if err == nil {
			return
		}
		s.fail(ctx, err)
	}
}

// fail makes the next synchronize recover.
func (s *scheduler) fail(ctx context.Context, err error) {
	s.g.cfg.Logger.Debug("the RocketMQ gateway recovers its waiting messages", "error", err)
	s.dropProducer()
	clock.Sleep(ctx, 5*retryBackoff)
}

func (s *scheduler) dropProducer() {
	if s.producer != nil {
		s.stopProducer()
		s.producer.Close()
		s.producer = nil
	}
}

// fence takes over the transactional id, which completes or aborts the last transaction. It then writes a tombstone to
// learn where the log ends. The high watermark would not do, because that of a new leader may be too low for a while.
func (s *scheduler) fence(life context.Context) error {
	ctx, cancel := context.WithTimeout(life, stepTimeout)
	defer cancel()
	info, err := s.g.store.ensure(ctx, PendingTopic, 1)
	if err != nil {
		return err
	}
	// The id differs in the first recovery, and after an operator has deleted the topic.
	if _, truncated := s.logState(); truncated || info.id != s.topicID {
		s.topicID, s.index, s.position, s.recent = info.id, newIndex(), 0, nil
		s.mu.Lock()
		s.written, s.truncated = 0, false
		s.mu.Unlock()
	}
	producerLife, stop := context.WithCancel(life)
	s.producer, err = s.g.store.newClient(producerLife, kgohook.AwaitPartitions(),
		kgo.TransactionalID(transactionalID), kgo.TransactionTimeout(2*stepTimeout), kgo.ProducerBatchMaxBytes(largeBatchBytes))
	if s.stopProducer = stop; err != nil {
		stop()
		return err
	}
	defer context.AfterFunc(ctx, stop)() // kgo may wait longer than ctx for a producer id
	if _, _, err := s.producer.ProducerID(ctx); err != nil {
		return err
	}
	end := tombstone("end")
	if err := s.write(ctx, end); err != nil {
		return err
	}
	select {
	case <-s.ready:
	default:
		s.keyPrefix = fmt.Sprintf("%d-%d", time.Now().UnixMilli(), end.Offset) // the offset alone repeats if the log loses its end
		close(s.ready)
	}
	return nil
}

// catchUp applies the log to the index, up to the newest record that is known to be written.
func (s *scheduler) catchUp(ctx context.Context) error {
	written, truncated := s.logState()
	if info, err := s.g.store.topic(ctx, PendingTopic); err != nil || info.id != s.topicID || truncated {
		return cmp.Or(err, errReplaced)
	}
	for s.position < written {
		f, err := s.fetch(ctx, s.position, 1<<20)
		if err != nil {
			return err
		}
		if f.next == s.position {
			return fmt.Errorf("%s has nothing to read at offset %d", PendingTopic, s.position)
		}
		for _, r := range f.records {
			s.index.apply(string(r.Key), toEntry(r))
		}
		s.position = f.next
		s.mu.Lock()
		s.written = max(s.written, s.position)
		s.mu.Unlock()
	}
	return nil
}

var errReplaced = errors.New(PendingTopic + " has been replaced, or has lost records")

func (s *scheduler) fetch(ctx context.Context, offset int64, maxBytes int32) (fetched, error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	f, err := s.g.store.fetch(ctx, pendingQueue, offset, maxBytes, maxFetchWait)
	if err == nil && f.topicID != s.topicID {
		err = errReplaced
	}
	return f, err
}

// read returns the message of an entry.
func (s *scheduler) read(ctx context.Context, e *entry) (remoting.Message, error) {
	find := func() (int, bool) {
		return slices.BinarySearchFunc(s.recent, e.offset, func(r *kgo.Record, offset int64) int { return cmp.Compare(r.Offset, offset) })
	}
	i, ok := find()
	if !ok {
		f, err := s.fetch(ctx, e.offset, 64<<10)
		if err != nil {
			return remoting.Message{}, err
		}
		s.recent = f.records
		if i, ok = find(); !ok {
			if f.next > e.offset { // an operator has removed the record
				s.index.apply(e.key, nil)
			}
			return remoting.Message{}, fmt.Errorf("%s has no record at offset %d", PendingTopic, e.offset)
		}
	}
	if string(s.recent[i].Key) != e.key {
		return remoting.Message{}, errReplaced
	}
	return toMessage(s.recent[i], e.to), nil
}

// checkBack asks a producer for the outcome of a half message. Only a request that is sent counts as a check-back.
func (s *scheduler) checkBack(ctx context.Context, e *entry) {
	interval := s.g.cfg.Timings.CheckInterval
	s.index.reschedule(e, time.Now().Add(min(interval, producerPoll)))
	c := s.g.producerOf(e.producerGroup, e.checks)
	if c == nil {
		return
	}
	m, err := s.read(ctx, e)
	if err != nil || !c.notify(checkRequest(m, c.host)) {
		return
	}
	e.checks++
	s.index.reschedule(e, time.Now().Add(interval))
	s.g.emit(event.RocketMQCheckBack, e.to, map[string]any{"group": e.producerGroup, "message": eventID(m), "check": e.checks})
}

// releaseAll releases entries with the same destination, in order, until a transaction fails.
func (s *scheduler) releaseAll(ctx context.Context, entries []*entry) {
	if s.producer == nil {
		s.synchronize(ctx)
	}
	entries = slices.DeleteFunc(entries, func(e *entry) bool { return !s.index.contains(e) })
	for len(entries) > 0 && ctx.Err() == nil {
		n := firstTransaction(entries)
		err := s.release(ctx, entries[:n])
		if err == nil {
			entries = entries[n:]
			continue
		}
		if errors.Is(err, errNoLeader) { // no transaction has begun
			clock.Sleep(ctx, 5*retryBackoff)
			return
		}
		var r *rejection
		if errors.As(err, &r) {
			s.setAside(entries[:n], r)
		}
		s.fail(ctx, err)
		return
	}
}

// setAside keeps a message that its topic rejects from blocking others. It stays in PendingTopic, and is delivered once
// an operator has changed the topic's configs.
func (s *scheduler) setAside(entries []*entry, r *rejection) {
	for _, e := range entries {
		e.alone = true
	}
	if e := entries[0]; len(entries) == 1 && s.index.contains(e) {
		s.index.reschedule(e, time.Now().Add(rejectedDelay))
		s.g.report("", clientID, r)
	}
}

// release appends messages to their common destination and writes their tombstones, in one transaction.
func (s *scheduler) release(ctx context.Context, entries []*entry) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, s.stopProducer)() // kgo may wait longer than ctx for the end of a transaction
	var records []*kgo.Record
	to := entries[0].destination()
	ids := make([]string, len(entries))
	if to.topic != "" {
		info, err := s.g.store.refresh(ctx, to.topic)
		if errors.Is(err, errNoTopic) {
			info, err = s.g.store.ensure(ctx, to.topic, to.id+1)
		}
		if err != nil {
			return err
		}
		to.id %= int32(len(info.leaders)) // the topic may have been replaced by a smaller one
		if info.leaders[to.id] == "" {
			return errNoLeader
		}
		for i, e := range entries {
			m, err := s.read(ctx, e)
			if err != nil {
				return err
			}
			if e.state == abandoned {
				m.Properties[realTopicProperty] = m.Topic
			}
			delete(m.Properties, halfProperty)
			m.Topic, m.Queue, ids[i] = to.topic, to.id, eventID(m)
			records = append(records, toRecord(m))
		}
	}
	for _, e := range entries {
		records = append(records, tombstone(e.key))
	}
	if err := s.producer.BeginTransaction(); err != nil {
		return err
	}
	if err := s.g.store.produce(ctx, s.producer, to.topic, records, nil); err != nil {
		return err
	}
	if err := s.producer.EndTransaction(ctx, kgo.TryCommit); err != nil {
		return err
	}
	for i, e := range entries {
		s.index.apply(e.key, nil)
		if e.state == abandoned {
			s.g.emit(event.RocketMQAbandoned, e.to, map[string]any{"group": e.producerGroup, "message": ids[i], "checks": e.checks})
		}
	}
	return nil
}
