package broker

import (
	"context"
	"sync"
	"time"
)

// coordinators is what a broker knows of the coordinator nodes: their addresses, and which of them was
// the last to answer as the active one. All channels of the broker share it, so that what one of
// them learns helps the others.
type coordinators struct {
	addrs []string
	lanes *lanes // for the requests that are forwarded

	mu     sync.Mutex
	active int         // index of the node that last answered as the active one
	eras   []era       // the present one of each node; the zero era if nobody has asked for it
	silent []time.Time // until when a node that did not answer is on probation
}

// An era is a time in which a node may be the active one, as far as the others tell. It ends when
// another node answers as the active one, or when the node does not answer.
type era struct {
	context.Context
	end context.CancelFunc
}

func newCoordinators(addrs []string) *coordinators {
	return &coordinators{addrs: addrs, silent: make([]time.Time, len(addrs)), eras: make([]era, len(addrs))}
}

// believed returns the node that seems to be active, and its era.
func (q *coordinators) believed() (node int, era context.Context) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.active, q.eraLocked(q.active)
}

// era returns the present era of a node, which may be only a guess.
func (q *coordinators) era(node int) context.Context {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.eraLocked(node)
}

func (q *coordinators) eraLocked(node int) context.Context {
	e := &q.eras[node]
	if e.Context == nil {
		e.Context, e.end = context.WithCancel(context.Background())
	}
	return e.Context
}

func (q *coordinators) endEraLocked(node int) {
	if e := &q.eras[node]; e.Context != nil {
		e.end()
		*e = era{}
	}
}

// answered notes that node answered as the active coordinator.
func (q *coordinators) answered(node int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.silent[node] = time.Time{}
	q.active = node
	for other := range q.eras {
		if other != node {
			q.endEraLocked(other)
		}
	}
}

// unanswered notes that node did not answer in time, and puts it on probation until the given time.
// Requests that wait for the node without a limit are tried again.
func (q *coordinators) unanswered(node int, until time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.silent[node] = until
	q.endEraLocked(node)
}

// next chooses the node to try: the believed one first, then the others in turn. Nodes that were
// silent lately come last, and are on probation unless all nodes were silent. ok is false when all
// nodes were tried.
func (q *coordinators) next(tried []bool, now time.Time) (node int, probation, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	spoken, last := false, -1 // whether any node was not silent; the first untried one that was
	for i := range q.addrs {
		n := (q.active + i) % len(q.addrs)
		silent := now.Before(q.silent[n])
		spoken = spoken || !silent
		switch {
		case tried[n]:
		case !silent:
			return n, false, true
		case last < 0:
			last = n
		}
	}
	return last, spoken, last >= 0
}
