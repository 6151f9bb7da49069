package replication

import (
	"slices"
	"sync/atomic"
)

// A Subscriber is notified when a replica's log end offset, high watermark, log start offset or role changes. News
// is the change notification. The goroutine that made the change calls it without holding a mutex, and it must not
// block.
type Subscriber interface {
	News(r *Replica, what Change)
}

// A Change says what has changed, so that a subscriber wakes only the requests that wait for it. Each record on a
// leader moves first the log end offset and later the high watermark, and few requests wait for both
// (BenchmarkAckInTurns in bench/peers measures the gain).
type Change uint8

// What may have changed. One Change may combine several.
const (
	LogEndMoved Change = 1 << iota
	HighWatermarkMoved
	othersChanged

	anyChange = LogEndMoved | HighWatermarkMoved | othersChanged
)

// Subscribe makes the replica notify s of changes. s is not notified of changes made before the call.
func (r *Replica) Subscribe(s Subscriber) {
	r.subscribers.edit(func(all []Subscriber) []Subscriber { return append(slices.Clone(all), s) })
}

// Unsubscribe removes s. A call of News that has already begun may still be running when it returns.
func (r *Replica) Unsubscribe(s Subscriber) {
	r.subscribers.edit(func(all []Subscriber) []Subscriber {
		i := slices.Index(all, s)
		if i < 0 {
			return all
		}
		return slices.Delete(slices.Clone(all), i, i+1)
	})
}

func (r *Replica) notify(what Change) {
	r.requestTick()
	if all := r.subscribers.list.Load(); all != nil {
		for _, s := range *all {
			s.News(r, what)
		}
	}
}

// subscribers is a copy-on-write list, so that it can be read without a lock.
type subscribers struct{ list atomic.Pointer[[]Subscriber] }

// edit replaces the list.
func (s *subscribers) edit(change func([]Subscriber) []Subscriber) {
	for {
		old := s.list.Load()
		var all []Subscriber
		if old != nil {
			all = *old
		}
		next := change(all)
		if s.list.CompareAndSwap(old, &next) {
			return
		}
	}
}
