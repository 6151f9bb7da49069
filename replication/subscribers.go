package replication

import (
	"slices"
	"sync/atomic"
)

// A Subscriber is told that a replica's log end, high watermark, log start or role has changed.
// News is called by the goroutine that made the change, which holds no mutex, and must not block.
type Subscriber interface {
	News(r *Replica, what Change)
}

// A Change says what has changed, so that a subscriber need not wake anybody whom this does not
// concern: each record on a leader moves first the log end and later the high watermark, and hardly
// anybody waits for both. That is 6 % of an ack from three replicas (BenchmarkAckInTurns in bench/peers).
type Change uint8

// What may have changed. One Change may combine several.
const (
	LogEndMoved Change = 1 << iota
	HighWatermarkMoved
	othersChanged

	anyChange = LogEndMoved | HighWatermarkMoved | othersChanged
)

// Subscribe makes the replica tell s of changes. What has changed before the call, s must look up
// itself.
func (r *Replica) Subscribe(s Subscriber) {
	r.subscribers.edit(func(all []Subscriber) []Subscriber { return append(slices.Clone(all), s) })
}

// Unsubscribe ends what Subscribe began. A call of News that has begun may still be under way.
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

// The subscribers of a replica are read without a lock. A list that readers may have is never
// changed.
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
