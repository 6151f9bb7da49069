package replication

import (
	"context"
	"slices"
	"sync"
)

// A writeLock is held by the one goroutine that changes a replica's log or role. It works like a channel with
// capacity one, but is stored inside the Replica: with thousands of replicas, each separate allocation costs a
// cache miss.
type writeLock struct {
	mu      sync.Mutex
	held    bool
	waiting []chan struct{} // oldest first; closing a channel passes the lock to its waiter
}

// acquire waits for the lock until ctx ends. After a success, the caller must call Replica.releaseWriteLock.
func (l *writeLock) acquire(ctx context.Context) error {
	l.mu.Lock()
	if !l.held {
		l.held = true
		l.mu.Unlock()
		return nil
	}
	turn := make(chan struct{})
	l.waiting = append(l.waiting, turn)
	l.mu.Unlock()
	select {
	case <-turn:
		return nil
	case <-ctx.Done():
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	i := slices.Index(l.waiting, turn)
	if i < 0 {
		return nil // the lock was passed to this caller just as ctx ended
	}
	l.waiting = slices.Delete(l.waiting, i, i+1)
	return ctx.Err()
}

func (l *writeLock) tryAcquire() (ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	ok, l.held = !l.held, true
	return ok
}

func (l *writeLock) unlock() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.held = len(l.waiting) > 0; l.held {
		close(l.waiting[0])
		l.waiting = slices.Delete(l.waiting, 0, 1)
	}
}

// releaseWriteLock releases the write lock and begins a role that became pending in the meantime. BeginPendingRole,
// and Apply for a follower role, try the lock only after the role is marked as pending. So either they get the
// lock, or releaseWriteLock sees the pending role.
func (r *Replica) releaseWriteLock() {
	for {
		r.writeLock.unlock()
		if !r.mayBeginRole() || !r.writeLock.tryAcquire() {
			return
		}
		r.beginRole()
	}
}

// mayBeginRole reports whether a role is pending and may begin. It may not while a staged batch is
// still to be written, since that batch belongs to the old role. The appender that has staged it
// calls BeginPendingRole when it is written.
func (r *Replica) mayBeginRole() bool { return r.isPending() && !r.cfg.Log.Unwritten() }
