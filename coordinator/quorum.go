package coordinator

import (
	"context"
	"sync"
)

// noNode represents a coordinator node that is not known.
const noNode int32 = -1

// quorum caches what Raft reports about the current leader, so that readers never block Raft. It is safe for
// concurrent use.
type quorum struct {
	parent      context.Context // the parent of roleCtx and leaderCtx
	roleChanged chan struct{}   // one slot; filled when this node gains or loses the leadership

	mu           sync.Mutex
	leading      bool
	roleCtx      context.Context // ends when this node next gains or loses the leadership
	cancelRole   context.CancelFunc
	leaderID     int32           // the node that leads, as far as this node knows
	leaderCtx    context.Context // cancelled when leaderID changes
	cancelLeader context.CancelFunc
	previousID   int32         // the previous leader
	changed      chan struct{} // closed and replaced when leaderID changes or this node becomes active
}

func newQuorum(parent context.Context) *quorum {
	q := &quorum{parent: parent, roleChanged: make(chan struct{}, 1), leaderID: noNode, previousID: noNode, changed: make(chan struct{})}
	q.roleCtx, q.cancelRole = context.WithCancel(parent)
	q.leaderCtx, q.cancelLeader = context.WithCancel(parent)
	return q
}

// setLeading records that this node gained or lost leadership.
func (q *quorum) setLeading(leading bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.cancelRole()
	q.roleCtx, q.cancelRole = context.WithCancel(q.parent)
	q.leading = leading
	select {
	case q.roleChanged <- struct{}{}:
	default:
	}
}

// role reports whether this node leads, and returns a context that is cancelled when that changes.
func (q *quorum) role() (roleCtx context.Context, leading bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.roleCtx, q.leading
}

// updateLeader records the leader that the callback returns. It calls the callback under the lock: several goroutines
// call updateLeader and Raft reports each change only once, so a stale value that was stored last would never be
// corrected.
func (q *quorum) updateLeader(currentLeader func() int32) {
	q.mu.Lock()
	defer q.mu.Unlock()
	id := currentLeader()
	if id == q.leaderID {
		return
	}
	if q.leaderID != noNode {
		q.previousID = q.leaderID
	}
	q.leaderID = id
	q.cancelLeader()
	q.leaderCtx, q.cancelLeader = context.WithCancel(q.parent)
	q.notifyWaitersLocked()
}

// leader returns the node that leads, or noNode, and a channel that is closed when that changes.
func (q *quorum) leader() (id int32, changed <-chan struct{}) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.leaderID, q.changed
}

// leaderContext returns the node that leads, or noNode, and a context that is cancelled when that changes.
func (q *quorum) leaderContext() (id int32, leaderCtx context.Context) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.leaderID, q.leaderCtx
}

// previousLeader returns the node that led before the current one, or noNode.
func (q *quorum) previousLeader() int32 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.previousID
}

// notifyWaiters closes the channel that leader has returned, so that all waiters check again.
func (q *quorum) notifyWaiters() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.notifyWaitersLocked()
}

func (q *quorum) notifyWaitersLocked() {
	close(q.changed)
	q.changed = make(chan struct{})
}
