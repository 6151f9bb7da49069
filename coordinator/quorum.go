package coordinator

import (
	"context"
	"sync"
)

// noNode stands for a coordinator node that is not known.
const noNode int32 = -1

// quorum records what Raft says about which node leads, so that callers who ask cannot hold up
// Raft. It is safe for concurrent use.
type quorum struct {
	parent context.Context // of every turn
	turned chan struct{}   // one slot; filled when this node gains or loses the leadership

	mu      sync.Mutex
	leading bool
	turn    context.Context // ends when this node next gains or loses the leadership
	end     context.CancelFunc
	known   int32           // the node that leads, as far as this node knows
	reign   context.Context // ends when known changes
	depose  context.CancelFunc
	before  int32         // the node that led before that one
	news    chan struct{} // closed and replaced when known or the readiness of this node changes
}

func newQuorum(parent context.Context) *quorum {
	q := &quorum{parent: parent, turned: make(chan struct{}, 1), known: noNode, before: noNode, news: make(chan struct{})}
	q.turn, q.end = context.WithCancel(parent)
	q.reign, q.depose = context.WithCancel(parent)
	return q
}

// lead records that this node gained or lost the leadership.
func (q *quorum) lead(leading bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.end()
	q.turn, q.end = context.WithCancel(q.parent)
	q.leading = leading
	select {
	case q.turned <- struct{}{}:
	default:
	}
}

// mine reports whether this node leads, and returns a context that ends when that changes.
func (q *quorum) mine() (turn context.Context, leading bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.turn, q.leading
}

// follow records which node leads. It asks under its lock: several goroutines call it, and Raft tells of each
// change only once, so an older answer that came last would stay.
func (q *quorum) follow(ask func() int32) {
	q.mu.Lock()
	defer q.mu.Unlock()
	id := ask()
	if id == q.known {
		return
	}
	if q.known != noNode {
		q.before = q.known
	}
	q.known = id
	q.depose()
	q.reign, q.depose = context.WithCancel(q.parent)
	q.tellLocked()
}

// leader returns the node that leads, or noNode, and a channel that is closed when that changes.
func (q *quorum) leader() (id int32, news <-chan struct{}) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.known, q.news
}

// reigning is leader, with a context in place of the channel.
func (q *quorum) reigning() (id int32, reign context.Context) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.known, q.reign
}

// previous returns the node that led before the current one, or noNode.
func (q *quorum) previous() int32 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.before
}

// tell wakes everybody who waits for news.
func (q *quorum) tell() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.tellLocked()
}

func (q *quorum) tellLocked() {
	close(q.news)
	q.news = make(chan struct{})
}
