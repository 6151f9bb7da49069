package broker

import (
	"context"
	"sync"
	"time"
)

// A coordinatorTracker holds what a broker knows about the coordinator nodes: their addresses, and which of them last
// responded as the active one. All of the broker's channels share it, so each benefits from what the others find out.
type coordinatorTracker struct {
	addrs []string
	slots *forwardingSlots // for the requests that are forwarded

	mu             sync.Mutex
	active         int            // index of the node that last responded as the active one
	terms          []presumedTerm // each node's current presumed term; the zero value until it is first needed
	probationUntil []time.Time    // per node: until when it is tried last, because it timed out
}

// A presumedTerm is a period during which this broker assumes that a node may be the active coordinator. It is not a
// Raft term. Its context is canceled when another node responds as the active one, or when the node times out.
type presumedTerm struct {
	context.Context
	end context.CancelFunc
}

func newCoordinatorTracker(addrs []string) *coordinatorTracker {
	return &coordinatorTracker{addrs: addrs, probationUntil: make([]time.Time, len(addrs)), terms: make([]presumedTerm, len(addrs))}
}

// presumedActive returns the node that last responded as the active coordinator, and its presumed term.
func (t *coordinatorTracker) presumedActive() (node int, term context.Context) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.active, t.termLocked(t.active)
}

// term returns a context for the node's current presumed term. The node is not necessarily active.
func (t *coordinatorTracker) term(node int) context.Context {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.termLocked(node)
}

func (t *coordinatorTracker) termLocked(node int) context.Context {
	e := &t.terms[node]
	if e.Context == nil {
		e.Context, e.end = context.WithCancel(context.Background())
	}
	return e.Context
}

func (t *coordinatorTracker) endTermLocked(node int) {
	if e := &t.terms[node]; e.Context != nil {
		e.end()
		*e = presumedTerm{}
	}
}

// markActive records that node responded as the active coordinator, and ends the presumed terms of the other nodes.
func (t *coordinatorTracker) markActive(node int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.probationUntil[node] = time.Time{}
	t.active = node
	for other := range t.terms {
		if other != node {
			t.endTermLocked(other)
		}
	}
}

// markUnresponsive records that node timed out, and puts it on probation (see next) until the given time. Requests
// that wait for the node without a timeout are retried.
func (t *coordinatorTracker) markUnresponsive(node int, until time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.probationUntil[node] = until
	t.endTermLocked(node)
}

// next chooses the node to try: the presumed active node first, then the others in turn. Nodes that timed out
// recently come last. For those, probation is true, unless all nodes timed out recently. ok is false when all nodes
// were tried.
func (t *coordinatorTracker) next(tried []bool, now time.Time) (node int, probation, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	anyResponsive, last := false, -1 // last is the first untried node that timed out recently
	for i := range t.addrs {
		n := (t.active + i) % len(t.addrs)
		timedOut := now.Before(t.probationUntil[n])
		anyResponsive = anyResponsive || !timedOut
		switch {
		case tried[n]:
		case !timedOut:
			return n, false, true
		case last < 0:
			last = n
		}
	}
	return last, anyResponsive, last >= 0
}
