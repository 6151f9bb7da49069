package replication

import (
	"context"
	"sync"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// A Watermark lets callers wait for a replica's high or low watermark. Each value and each wait belongs to one
// leader epoch, because a committed offset 42 in epoch 3 says nothing about a record written at that offset in
// epoch 2. The zero value represents a replica that does not lead. A Watermark is safe for concurrent use.
type Watermark struct {
	mu      sync.Mutex // a leaf: no other lock is taken and nothing is waited for under it
	state   watermarkState
	changed chan struct{} // closed when state changes; nil while there are no waiters
}

// A watermarkState is one state of a Watermark.
type watermarkState struct {
	leading     bool  // this replica leads
	epoch       int32 // in this leader epoch
	offset      int64
	underMinISR bool // even the maximal ISR is smaller than min.insync.replicas
}

// set publishes a new state and wakes every waiter.
func (w *Watermark) set(m watermarkState) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.state == m {
		return
	}
	w.state = m
	if w.changed != nil {
		close(w.changed)
		w.changed = nil
	}
}

// Wait returns nil once everything before offset is committed in the given leader epoch. While the ISR is too
// small, the watermark does not move and Wait keeps waiting, because the replicas may return and the fate of the
// records is unknown until then. Errors: ErrNotLeaderOrFollower when the epoch is over,
// ErrNotEnoughReplicasAfterAppend when the offset is reached but the ISR is below min.insync.replicas,
// ErrRequestTimedOut when ctx ends first. A result that is already known takes precedence over an ended ctx.
func (w *Watermark) Wait(ctx context.Context, epoch int32, offset int64) error {
	return w.wait(ctx, epoch, offset, guard.MinISRAfterAppend.Holds())
}

// WaitPassed is Wait, except that it does not matter how many replicas are in sync.
func (w *Watermark) WaitPassed(ctx context.Context, epoch int32, offset int64) error {
	return w.wait(ctx, epoch, offset, false)
}

func (w *Watermark) wait(ctx context.Context, epoch int32, offset int64, minISR bool) error {
	g := waitTarget{epoch, offset, minISR}
	for {
		m, changed := w.snapshot(epoch, offset)
		if ends, err := g.waitResult(m); ends {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return metadata.ErrRequestTimedOut
		}
	}
}

// poll reports whether a wait for g would end immediately, and with which error.
func (w *Watermark) poll(g waitTarget) (poll bool, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return g.waitResult(w.state)
}

// A waitTarget is the condition that a caller waits for.
type waitTarget struct {
	epoch  int32
	offset int64
	minISR bool // once the offset is reached, the ISR must be large enough
}

// waitResult reports whether a wait for t ends in state m, and with which error.
func (t waitTarget) waitResult(m watermarkState) (waitResult bool, err error) {
	switch {
	case (!m.leading || m.epoch != t.epoch) && guard.WaitInEpoch.Holds():
		return true, metadata.ErrNotLeaderOrFollower
	case (!m.leading || m.offset < t.offset) && guard.AckAfterCommit.Holds():
		return false, nil
	case m.underMinISR && t.minISR:
		return true, metadata.ErrNotEnoughReplicasAfterAppend
	}
	return true, nil
}

// snapshot returns the current state and, if the offset may still be reached in this epoch, a channel that is
// closed when the state changes.
func (w *Watermark) snapshot(epoch int32, offset int64) (watermarkState, <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	reachable := w.state.leading && w.state.epoch == epoch && w.state.offset < offset || !guard.WaitInEpoch.Holds()
	if w.changed == nil && reachable {
		w.changed = make(chan struct{})
	}
	return w.state, w.changed
}
