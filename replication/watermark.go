package replication

import (
	"context"
	"sync"

	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
)

// A Watermark is a replica's high or low watermark as the callers that wait for it see it. It
// belongs to one leader epoch at a time, and so does each wait: that offset 42 is committed in
// leader epoch 3 says nothing about a record that was written there in epoch 2. The zero value is
// closed. A Watermark is safe for concurrent use.
type Watermark struct {
	mu     sync.Mutex // a leaf: no other lock is taken and nothing is waited for under it
	mark   mark
	waited chan struct{} // closed when mark changes; nil while nobody waits
}

// A mark is one state of a Watermark.
type mark struct {
	open   bool  // this replica leads
	epoch  int32 // in this leader epoch
	offset int64
	short  bool // even the maximal ISR is smaller than min.insync.replicas
}

// set publishes a new state and wakes every waiter.
func (w *Watermark) set(m mark) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.mark == m {
		return
	}
	w.mark = m
	if w.waited != nil {
		close(w.waited)
		w.waited = nil
	}
}

// Wait returns nil once everything before offset is committed in the given leader epoch. While the
// ISR is too small, the watermark stands still and Wait goes on: the replicas may come back, and
// nobody can say before that whether the records will stay. Errors: ErrNotLeaderOrFollower when the
// epoch is over, ErrNotEnoughReplicasAfterAppend when the ISR is below min.insync.replicas although
// the offset is reached, ErrRequestTimedOut when ctx ends first. A condition that already holds wins
// over an ended ctx.
func (w *Watermark) Wait(ctx context.Context, epoch int32, offset int64) error {
	return w.wait(ctx, epoch, offset, guard.MinISRAfterAppend.Holds())
}

// WaitPassed is Wait, except that it does not matter how many replicas are in sync.
func (w *Watermark) WaitPassed(ctx context.Context, epoch int32, offset int64) error {
	return w.wait(ctx, epoch, offset, false)
}

func (w *Watermark) wait(ctx context.Context, epoch int32, offset int64, minISR bool) error {
	g := goal{epoch, offset, minISR}
	for {
		m, changed := w.look(epoch, offset)
		if ends, err := g.ends(m); ends {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return metadata.ErrRequestTimedOut
		}
	}
}

// ended reports whether a wait for g would end at once, and how.
func (w *Watermark) ended(g goal) (ended bool, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return g.ends(w.mark)
}

// A goal is what a caller waits for.
type goal struct {
	epoch  int32
	offset int64
	minISR bool // once the offset is reached, the ISR must be large enough
}

// ends reports whether a wait for g ends in this state, and how.
func (g goal) ends(m mark) (ends bool, err error) {
	switch {
	case (!m.open || m.epoch != g.epoch) && guard.WaitInEpoch.Holds():
		return true, metadata.ErrNotLeaderOrFollower
	case (!m.open || m.offset < g.offset) && guard.AckAfterCommit.Holds():
		return false, nil
	case m.short && g.minISR:
		return true, metadata.ErrNotEnoughReplicasAfterAppend
	}
	return true, nil
}

// look returns the current state and, if the offset may still be reached in this epoch, a channel
// that is closed when the state changes.
func (w *Watermark) look(epoch int32, offset int64) (mark, <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	mayCome := w.mark.open && w.mark.epoch == epoch && w.mark.offset < offset || !guard.WaitInEpoch.Holds()
	if w.waited == nil && mayCome {
		w.waited = make(chan struct{})
	}
	return w.mark, w.waited
}
