package replication

import (
	"context"
	"slices"
	"sync"
)

// A slot is held by the one goroutine that changes a replica's log or role. It is a channel with room for one,
// except that it lies within its replica: among thousands, each further place in memory is a cache miss.
type slot struct {
	mu      sync.Mutex
	held    bool
	waiting []chan struct{} // oldest first; closing one hands the slot over
}

// take waits for the slot. The caller must then call Replica.release.
func (s *slot) take(ctx context.Context) error {
	s.mu.Lock()
	if !s.held {
		s.held = true
		s.mu.Unlock()
		return nil
	}
	turn := make(chan struct{})
	s.waiting = append(s.waiting, turn)
	s.mu.Unlock()
	select {
	case <-turn:
		return nil
	case <-ctx.Done():
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(s.waiting, turn)
	if i < 0 {
		return nil // it was handed over meanwhile
	}
	s.waiting = slices.Delete(s.waiting, i, i+1)
	return ctx.Err()
}

func (s *slot) tryTake() (ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	ok, s.held = !s.held, true
	return ok
}

func (s *slot) giveBack() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held = len(s.waiting) > 0; s.held {
		close(s.waiting[0])
		s.waiting = slices.Delete(s.waiting, 0, 1)
	}
}

// release gives the slot back and begins a role that became pending meanwhile. BeginPendingRole,
// and Apply for a follower's role, try the slot only after the role was marked as pending. So
// either they get the slot, or release sees the pending role.
func (r *Replica) release() {
	for {
		r.slot.giveBack()
		if !r.mayBeginRole() || !r.slot.tryTake() {
			return
		}
		r.beginRole()
	}
}

// mayBeginRole reports whether a role is pending and may begin. It may not while a staged batch is
// still to be written, since that batch belongs to the old role. The appender that has staged it
// calls BeginPendingRole when it is written.
func (r *Replica) mayBeginRole() bool { return r.isPending() && !r.cfg.Log.Unwritten() }
