package rocketmq

import (
	"cmp"
	"time"

	"github.com/brokersim/brokersim/internal/base/ordered"
)

// maxPending limits the delayed and half messages, and with them the memory of the index.
const maxPending = 1_000_000

// An entry describes one message that waits in PendingTopic. The message itself stays in the log.
type entry struct {
	key           string
	offset        int64 // in PendingTopic
	size          int
	to            queue
	due           time.Time
	producerGroup string // set for a half message
	checks        int    // how often a producer was asked about it
	state         halfState
	alone         bool // it gets a transaction of its own, because a topic has rejected one that contained it
}

type halfState int

const (
	undecided halfState = iota
	committed
	rolledBack
	abandoned
)

// needsCheck reports whether the entry is a half message whose outcome is unknown.
func (e *entry) needsCheck() bool { return e.producerGroup != "" && e.state == undecided }

// destination returns the queue that gets the message, or the zero queue if none does.
func (e *entry) destination() queue {
	switch e.state {
	case rolledBack:
		return queue{}
	case abandoned:
		return queue{topic: abandonedTopic}
	default:
		return e.to
	}
}

// An index holds an entry for each message in PendingTopic that has no tombstone.
type index struct {
	byKey  map[string]*entry
	halves map[int64]*entry // by offset
	byDue  ordered.Tree     // its keys are the entries
}

func newIndex() *index {
	byDue := ordered.NewTree(func(x, y any) int {
		a, b := x.(*entry), y.(*entry)
		return cmp.Or(a.due.Compare(b.due), cmp.Compare(a.offset, b.offset))
	})
	return &index{byKey: map[string]*entry{}, halves: map[int64]*entry{}, byDue: byDue}
}

// apply applies a record of PendingTopic. e is nil for a tombstone.
func (x *index) apply(key string, e *entry) {
	if old := x.byKey[key]; old != nil {
		delete(x.byKey, key)
		delete(x.halves, old.offset)
		x.byDue.Delete(old)
	}
	if e != nil {
		x.byKey[key] = e
		x.byDue.Set(e, nil)
		if e.producerGroup != "" {
			x.halves[e.offset] = e
		}
	}
}

func (x *index) contains(e *entry) bool { return x.byKey[e.key] == e }

func (x *index) reschedule(e *entry, due time.Time) {
	x.byDue.Delete(e)
	e.due = due.Round(0) // a mix of wall and monotonic times has no consistent order
	x.byDue.Set(e, nil)
}

// A decision is a producer's outcome for the half message at an offset of PendingTopic.
type decision struct {
	offset        int64
	producerGroup string
	state         halfState
}

// decide makes a half message due. Only the first decision counts, and only one from the message's own group.
func (x *index) decide(d decision, now time.Time) {
	if e := x.halves[d.offset]; e != nil && e.needsCheck() && e.producerGroup == d.producerGroup {
		e.state = d.state
		x.reschedule(e, now)
	}
}

// next returns the earliest due time, if there is an entry.
func (x *index) next() (due time.Time, ok bool) {
	x.byDue.Ascend(nil, func(key, _ any) bool {
		due, ok = key.(*entry).due, true
		return false
	})
	return due, ok
}

// due returns the work for now: the half messages to ask about, and the messages to release. The latter are grouped by
// destination, so that a queue without a leader does not keep messages from the others, and are in the order of their
// due times. A half message that is still undecided after its last check-back is abandoned.
func (x *index) due(now time.Time) (checks []*entry, releases [][]*entry) {
	groupOf := map[queue]int{}
	x.byDue.Ascend(nil, func(key, _ any) bool {
		e := key.(*entry)
		if e.due.After(now) {
			return false
		}
		if e.needsCheck() && e.checks >= maxCheckBacks {
			e.state = abandoned
		}
		if e.needsCheck() {
			checks = append(checks, e)
			return true
		}
		i, ok := groupOf[e.destination()]
		if !ok {
			i, releases = len(releases), append(releases, nil)
			groupOf[e.destination()] = i
		}
		releases[i] = append(releases[i], e)
		return true
	})
	return checks, releases
}

// transactionBytes keeps the messages of one transaction below the default of max.message.bytes.
const transactionBytes = 512 << 10

// firstTransaction returns how many of the leading entries are released together, and at least one.
func firstTransaction(entries []*entry) int {
	size := 0
	for n, e := range entries {
		if size += e.size; e.alone || size > transactionBytes {
			return max(n, 1)
		}
	}
	return len(entries)
}
