package rocketmq

// The searches in queues: for their last message, and for a message by its time or its physical offset.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// A tail describes a queue up to some offset. Transaction markers and aborted records take offsets, but RocketMQ's
// clients expect a queue to end right after its last message.
type tail struct {
	topicID [16]byte
	end     int64 // the offset after the last message, or the start of the queue if there is none
	limit   int64 // no message lies between end and this offset
	stored  int64 // the time of the last message in Unix milliseconds, or 0
}

func (s *store) knownTail(q queue) tail {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tails[q.topic][q.id]
}

// tailBelow searches backwards from limit, which must not exceed the last stable offset, to start.
func (s *store) tailBelow(ctx context.Context, q queue, start, limit int64) (tail, error) {
	info, err := s.queue(ctx, q)
	if err != nil {
		return tail{}, err
	}
	t := tail{topicID: info.id, end: start, limit: limit}
	if known := s.knownTail(q); known.topicID == info.id && known.limit <= limit && known.end > start {
		t.end, t.stored, start = known.end, known.stored, known.limit
	}
	for to, step := limit, int64(2); to > start && t.end <= to; to, step = to-step, 2*step {
		for from := max(to-step, start); from < to; {
			f, err := s.fetch(ctx, q, from, int32(min(step, 256))<<10, 0)
			if err != nil {
				return tail{}, err
			} else if f.next <= from {
				return tail{}, fmt.Errorf("queue %d of %s has nothing to read at offset %d", q.id, q.topic, from)
			}
			for _, r := range f.records {
				if r.Offset < to {
					t.end, t.stored = r.Offset+1, r.Timestamp.UnixMilli()
				}
			}
			from = f.next
		}
	}
	return t, nil
}

// rememberTail keeps the tail of a whole queue, so that the next search reads only newer records.
func (s *store) rememberTail(q queue, t tail) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tails[q.topic] == nil {
		s.tails[q.topic] = map[int32]tail{}
	}
	s.tails[q.topic][q.id] = t
}

// endAfter returns the end of the queue at the time of a fetch. If that cannot be found, it returns the last stable offset.
func (s *store) endAfter(ctx context.Context, q queue, f fetched) int64 {
	t := tail{topicID: f.topic.id, limit: f.end}
	if n := len(f.records); n > 0 && f.next >= f.end {
		t.end, t.stored = f.records[n-1].Offset+1, f.records[n-1].Timestamp.UnixMilli()
	} else {
		ctx, cancel := context.WithTimeout(ctx, brokerTimeout)
		defer cancel()
		var err error
		if t, err = s.tailBelow(ctx, q, f.start, f.end); err != nil {
			return f.end
		}
	}
	s.rememberTail(q, t)
	return t.end
}

// bounds returns the start and the tail of a queue.
func (s *store) bounds(ctx context.Context, q queue) (start int64, t tail, err error) {
	if start, err = s.offsetAt(ctx, q, earliest); err != nil {
		return 0, t, err
	}
	stable, err := s.offsetAt(ctx, q, latest)
	if err != nil {
		return 0, t, err
	}
	if t, err = s.tailBelow(ctx, q, start, stable); err == nil {
		s.rememberTail(q, t)
	}
	return start, t, err
}

// firstAtOrAfter returns the offset of the first message from a time on, or the end of the queue.
func (s *store) firstAtOrAfter(ctx context.Context, q queue, timestamp int64) (int64, error) {
	offset, err := s.offsetAt(ctx, q, max(timestamp, 0))
	if err != nil {
		return 0, err
	}
	_, t, err := s.bounds(ctx, q)
	return min(offset, t.end), err
}

// lastAtOrBefore returns the offset of the last message up to a time, or the start of the queue.
func (s *store) lastAtOrBefore(ctx context.Context, q queue, timestamp int64) (int64, error) {
	later, err := s.offsetAt(ctx, q, min(max(timestamp, 0), math.MaxInt64-1)+1)
	if err != nil {
		return 0, err
	}
	start, err := s.offsetAt(ctx, q, earliest)
	if err != nil {
		return 0, err
	}
	t, err := s.tailBelow(ctx, q, start, later)
	return max(t.end-1, start), err
}

// message returns the fetched record i as a message of the queue. A record without an id gets one that is unique in the
// cluster, and that stays the same in every release.
func (f fetched) message(i int, q queue) remoting.Message {
	m := toMessage(f.records[i], q)
	m.Physical = f.topic.physicalOffset(q.id, m.Offset)
	if m.Properties[idProperty] == "" {
		m.Properties[idProperty] = fmt.Sprintf("%X%016X", f.topic.id[8:], int64(q.id)<<46|m.Offset)
	}
	return m
}

// scan calls visit with the messages of a queue from a time on, until it returns false or the queue ends.
func (s *store) scan(ctx context.Context, q queue, timestamp int64, visit func(remoting.Message) bool) error {
	offset, err := s.offsetAt(ctx, q, max(timestamp, 0))
	if err != nil {
		return err
	}
	for end := int64(math.MaxInt64); offset < end; {
		f, err := s.fetch(ctx, q, offset, maxPullBytes, 0)
		if err != nil || f.next == offset {
			return err
		}
		for i := range f.records {
			if !visit(f.message(i, q)) {
				return nil
			}
		}
		offset, end = f.next, min(end, f.end)
	}
	return nil
}

var errNoMessage = errors.New("no message has that physical offset; it may have been deleted")

// messageAt returns the message with a physical offset. That may be a message which waits in PendingTopic.
func (s *store) messageAt(ctx context.Context, physical int64) (remoting.Message, error) {
	s.mu.Lock()
	places := candidates(s.topics, physical)
	s.mu.Unlock()
	m, err := s.firstMessage(ctx, places, physical)
	if !errors.Is(err, errNoMessage) {
		return m, err
	}
	all, err := s.allTopics(ctx) // the gateway may have restarted since it delivered the message
	if err != nil {
		return m, err
	}
	return s.firstMessage(ctx, candidates(all, physical), physical)
}

// candidates returns the places that a physical offset may name, with the likeliest first. There is rarely a second one.
func candidates(topics map[string]*topicInfo, physical int64) (places []position) {
	for topic, info := range topics {
		if id, offset, ok := info.locate(physical); ok && topic != SettingsTopic {
			places = append(places, position{queue{topic, id}, offset})
		}
	}
	slices.SortFunc(places, func(a, b position) int { return cmp.Or(cmp.Compare(a.offset, b.offset), cmp.Compare(a.topic, b.topic)) })
	return places
}

func (s *store) firstMessage(ctx context.Context, places []position, physical int64) (remoting.Message, error) {
	for _, at := range places {
		f, err := s.fetch(ctx, at.queue, at.offset, 1, 0)
		if errors.Is(err, kerr.OffsetOutOfRange) || errors.Is(err, errNoTopic) {
			continue
		} else if err != nil {
			return remoting.Message{}, err
		}
		if len(f.records) == 0 {
			continue
		}
		m := f.message(0, at.queue)
		if at.topic == PendingTopic {
			e := toEntry(f.records[0])
			if e == nil {
				continue
			}
			m.Topic, m.Queue = e.to.topic, e.to.id
		}
		if m.Physical == physical { // it differs in a gap, and in a topic that has been replaced
			return m, nil
		}
	}
	return remoting.Message{}, errNoMessage
}

// pastMarkers returns the offset to store for a commit. A consumer at the end of a queue is also past the markers that
// follow, so that Kafka's tools show no lag either. It reads the queue again, because the known tail may be out of date.
func (s *store) pastMarkers(ctx context.Context, q queue, offset int64) int64 {
	t := s.knownTail(q)
	if t.end != offset || t.limit <= offset || ctx.Err() != nil {
		return offset
	}
	if f, err := s.fetch(ctx, q, offset, 16<<10, 0); err == nil && len(f.records) == 0 {
		return max(f.next, offset)
	}
	return offset
}

// beforeMarkers is the inverse of pastMarkers. If the queue cannot be read, it returns offset, which has the same meaning.
func (s *store) beforeMarkers(ctx context.Context, q queue, offset int64) int64 {
	ctx, cancel := context.WithTimeout(ctx, brokerTimeout/2)
	defer cancel()
	if _, t, err := s.bounds(ctx, q); err == nil && offset <= t.limit {
		return min(offset, t.end)
	}
	return offset
}
