package event

import (
	"context"
	"iter"
	"maps"
	"sync"
	"sync/atomic"
	"time"
)

// A Log numbers events, finds their causes and keeps the newest ones in a ring. It is a Sink, has
// no goroutine, and is safe for concurrent use.
type Log struct {
	// wanted counts, for each frequent kind, the callers that want its events recorded (Watch)
	// and those that only want to be woken by them (WakeOn). It is copied on write, so that
	// Wants is a single load.
	wanted atomic.Pointer[map[Kind]interest]

	mu           sync.Mutex
	ring         []Event // once the ring is full, the event with Seq s is at (s-1) % capacity
	capacity     int     // to which the ring grows
	last         uint64  // Seq of the newest event; 0 while there is none
	offset       int64   // the newest metadata offset passed to EmitAt
	keys         map[Key]uint64
	recordedOnce map[Key]bool  // the Once keys of the events that were recorded
	changed      chan struct{} // created when a reader waits, closed at the next event
	closed       bool
	taps         []func(Event)
}

type interest struct{ record, wake int }

// frequent reports whether events of a kind are only emitted on request.
func frequent(kind Kind) bool { return kind == HWAdvanced }

// NewLog returns a Log that keeps the newest capacity events.
func NewLog(capacity int) *Log {
	return &Log{capacity: max(1, capacity), offset: -1, keys: map[Key]uint64{}, recordedOnce: map[Key]bool{}}
}

// Emit records events and wakes readers. It sets Time where that is zero.
func (l *Log) Emit(events ...Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.emitLocked(events)
}

// EmitAt records the events that follow from the metadata entry at offset, unless it was already
// called for this entry or a later one.
func (l *Log) EmitAt(offset int64, events ...Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if offset <= l.offset {
		return
	}
	l.offset = offset
	l.emitLocked(events)
}

func (l *Log) emitLocked(events []Event) {
	if l.closed || len(events) == 0 {
		return
	}
	for _, e := range events {
		if l.recorded(e.Kind) && l.firstTimeLocked(e.Once) {
			l.recordLocked(e)
		}
	}
	l.wakeLocked()
}

// maxOnce limits how many Once keys are remembered. At the limit the whole set is cleared, so the same
// events may be recorded again.
const maxOnce = 1 << 12

// firstTimeLocked reports whether an event with this Once has yet to be recorded, and remembers it.
func (l *Log) firstTimeLocked(once Key) bool {
	if once == "" {
		return true
	}
	if l.recordedOnce[once] {
		return false
	}
	if len(l.recordedOnce) >= maxOnce {
		clear(l.recordedOnce)
	}
	l.recordedOnce[once] = true
	return true
}

func (l *Log) recordLocked(e Event) {
	if e.Time.IsZero() {
		e.Time = time.Now()
	}
	for _, k := range e.Because {
		if seq, ok := l.keys[k]; ok {
			e.Cause = seq
			break
		}
	}
	l.last++
	e.Seq = l.last
	if len(l.ring) < l.capacity {
		l.ring = append(l.ring, e)
	} else {
		l.ring[(e.Seq-1)%uint64(len(l.ring))] = e
	}
	for _, k := range []Key{e.Key, e.Also} {
		if k != "" {
			l.keys[k] = e.Seq
		}
	}
	l.pruneKeysLocked()
	for _, f := range l.taps {
		f(e)
	}
}

// pruneKeysLocked drops the keys of events that have left the ring, once there are twice as many keys
// as the ring holds events. Readers can no longer look up those events, so they are useless as causes.
func (l *Log) pruneKeysLocked() {
	if len(l.keys) < 2*l.capacity {
		return
	}
	oldest := l.oldestLocked()
	maps.DeleteFunc(l.keys, func(_ Key, seq uint64) bool { return seq < oldest })
}

func (l *Log) oldestLocked() uint64 { return l.last - uint64(len(l.ring)) + 1 }

func (l *Log) wakeLocked() {
	if l.changed != nil {
		close(l.changed)
		l.changed = nil
	}
}

// Last returns the number of the newest event, 0 while there is none.
func (l *Log) Last() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last
}

// closedChannel returns a new closed channel. A closed Log creates one for every caller instead of sharing
// a package-level channel, which would not belong to the caller's synctest bubble.
func closedChannel() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}

// Changed returns a channel that is closed at the next event. To miss no change, get the channel
// first and check the cluster's state afterwards. After Close the channel is already closed.
func (l *Log) Changed() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.changedLocked()
}

func (l *Log) changedLocked() <-chan struct{} {
	if l.closed {
		return closedChannel()
	}
	if l.changed == nil {
		l.changed = make(chan struct{})
	}
	return l.changed
}

// Since yields every event after the one numbered seq (0: all that are still kept), and waits for
// more until ctx ends or the Log is closed. A reader that has fallen behind the ring gets one Lost
// event, with the count, in place of those it missed.
func (l *Log) Since(ctx context.Context, seq uint64) iter.Seq[Event] {
	return func(yield func(Event) bool) {
		next := seq
		for ctx.Err() == nil {
			batch, changed := l.after(next)
			if len(batch) == 0 {
				if changed == nil {
					return
				}
				select {
				case <-changed:
				case <-ctx.Done():
				}
				continue
			}
			for _, e := range batch {
				if !yield(e) {
					return
				}
			}
			next = batch[len(batch)-1].Seq
		}
	}
}

// Tap registers f to be called with every later event, in order. The Log is locked during the call, so f
// must return quickly and must not use the Log.
func (l *Log) Tap(f func(Event)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.taps = append(l.taps, f)
}

// Follow yields every event after this call, until the Log is closed. Unlike with Since, a slow reader
// misses no event, because the Log buffers the unread events for it without a limit.
func (l *Log) Follow() iter.Seq[Event] {
	var unread []Event // guarded by mu, like abandoned
	abandoned := false
	l.Tap(func(e Event) {
		if !abandoned {
			unread = append(unread, e)
		}
	})
	next := func() (batch []Event, changed <-chan struct{}, closed bool) {
		l.mu.Lock()
		defer l.mu.Unlock()
		batch, unread = unread, nil
		return batch, l.changedLocked(), l.closed
	}
	return func(yield func(Event) bool) {
		for {
			batch, changed, closed := next()
			for _, e := range batch {
				if !yield(e) {
					l.mu.Lock()
					defer l.mu.Unlock()
					unread, abandoned = nil, true
					return
				}
			}
			if len(batch) == 0 && closed {
				return
			}
			if len(batch) == 0 {
				<-changed
			}
		}
	}
}

// after returns some of the events that follow seq. If there are none, it returns a channel that is
// closed at the next event, or nil if there will never be one.
func (l *Log) after(seq uint64) ([]Event, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if seq >= l.last {
		if l.closed {
			return nil, nil
		}
		return nil, l.changedLocked()
	}
	var batch []Event
	first := seq + 1
	if oldest := l.oldestLocked(); first < oldest {
		batch = append(batch, Event{
			Seq: oldest - 1, Time: l.atLocked(oldest).Time, Kind: Lost, Part: -1,
			Data: map[string]any{"count": oldest - first},
		})
		first = oldest
	}
	const maxBatch = 256
	for s := first; s <= l.last && len(batch) < maxBatch; s++ {
		batch = append(batch, l.atLocked(s))
	}
	return batch, nil
}

func (l *Log) atLocked(seq uint64) Event { return l.ring[(seq-1)%uint64(l.capacity)] }

// Newest returns up to n of the newest events, oldest first.
func (l *Log) Newest(n int) []Event {
	l.mu.Lock()
	defer l.mu.Unlock()
	n = min(n, len(l.ring))
	events := make([]Event, 0, n)
	for s := l.last - uint64(n) + 1; s <= l.last; s++ {
		events = append(events, l.atLocked(s))
	}
	return events
}

// Close ends the Log: events emitted from now on are dropped, and every Since ends once it has
// yielded the events that are there. Close may be called more than once.
func (l *Log) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	l.wakeLocked()
}

// Wants reports whether any reader wants events of this kind. It is always true except for
// frequent kinds (HWAdvanced).
func (l *Log) Wants(kind Kind) bool {
	if !frequent(kind) {
		return true
	}
	wanted := l.wanted.Load()
	return wanted != nil && (*wanted)[kind] != interest{}
}

func (l *Log) recorded(kind Kind) bool {
	if !frequent(kind) {
		return true
	}
	wanted := l.wanted.Load()
	return wanted != nil && (*wanted)[kind].record > 0
}

// Watch causes events of a frequent kind to be recorded until stop is called.
func (l *Log) Watch(kind Kind) (stop func()) { return l.addInterest(kind, interest{record: 1}) }

// WakeOn causes events of a frequent kind to close the Changed channel, without being
// recorded, until stop is called.
func (l *Log) WakeOn(kind Kind) (stop func()) { return l.addInterest(kind, interest{wake: 1}) }

func (l *Log) addInterest(kind Kind, by interest) (stop func()) {
	l.add(kind, by.record, by.wake)
	return sync.OnceFunc(func() { l.add(kind, -by.record, -by.wake) })
}

func (l *Log) add(kind Kind, record, wake int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	next := map[Kind]interest{}
	if now := l.wanted.Load(); now != nil {
		maps.Copy(next, *now)
	}
	next[kind] = interest{next[kind].record + record, next[kind].wake + wake}
	if next[kind] == (interest{}) {
		delete(next, kind) // Wants is called on every append, and a lookup is fastest in an empty map
	}
	l.wanted.Store(&next)
}
