package replication

import (
	"context"
	"fmt"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/slab"
)

// A catchUp is what the leader's answers have shown in one leader epoch in which this replica follows.
type catchUp struct {
	behind, done bool
	level        bool  // the newest answer left nothing committed to fetch
	agrees       bool  // the log is a prefix of the leader's
	confirmed    int64 // this leader has called everything before it committed, and the log has it
}

// confirm takes in an answer without a divergence, and reports whether consumers may read further.
func (c *catchUp) confirm(end, leaderHW int64) (further bool) {
	before := c.confirmed
	c.agrees, c.level, c.confirmed = true, end >= leaderHW, max(before, min(end, leaderHW))
	return c.confirmed > before
}

// answered detects, once, the moment when a replica that was behind has everything that is committed.
func (c *catchUp) answered(from, end, leaderHW int64) (caughtUp bool) {
	c.behind = c.behind || from < leaderHW
	if c.done || end < leaderHW {
		return false
	}
	c.done = true
	return c.behind
}

// position returns where this replica continues to fetch from the given leader. ok is false if it
// does not follow that leader, or not yet. The position tells the leader how far this log goes, so
// anything that still owes a sync, from the time as a leader or from before a crash, is synced
// first.
func (r *Replica) position(leader int32) (FetchPartition, bool) {
	r.mu.Lock()
	ok := r.role == Following && r.state.Leader == leader
	follower := r.follower
	r.mu.Unlock()
	if !ok {
		return FetchPartition{}, false
	}
	if err := r.cfg.Log.Flush(); err != nil {
		r.failed(err)
		return FetchPartition{}, false
	}
	pos := follower.Position(r.cfg.Log)
	pos.ID, pos.Topic = r.cfg.ID, r.cfg.Topic
	pos.LogStartOffset = min(pos.LogStartOffset, r.DurableStart())
	return pos, true
}

// applyAnswer does to the log what the leader's answer to req asks for. An error means that the
// partition should be left alone for a while.
func (r *Replica) applyAnswer(ctx context.Context, req FetchPartition, ans FetchedPartition) error {
	if err := r.slot.take(ctx); err != nil {
		return err
	}
	defer r.release()
	r.beginRole()
	r.mu.Lock()
	following, follower := r.role == Following, r.follower
	r.mu.Unlock()
	if !following {
		return nil
	}
	switch step := follower.Answer(req, ans, r.cfg.Log); step.Kind {
	case AppendRecords:
		return r.appendCopy(req, ans)
	case TruncateTo, ResetTo:
		return r.cut(step, req.CurrentLeaderEpoch)
	case TryLater:
		return fmt.Errorf("%s: %w", r, step.Err)
	default: // Ignore
		return nil
	}
}

// appendCopy writes the leader's bytes and takes over its high watermark and log start.
func (r *Replica) appendCopy(req FetchPartition, ans FetchedPartition) error {
	log := r.cfg.Log
	if end := log.LogEndOffset(); ans.LogStartOffset >= end {
		// The leader's log starts where this one ends, or later, so no record here counts any more.
		// The leader's next batch may begin below that end (partition/start_within_batch.go), and this log
		// makes room for it only if it starts at its end.
		if err := r.moveLogStart(end, req.CurrentLeaderEpoch, startsLater); err != nil {
			return fmt.Errorf("%s: %w", r, err)
		}
	}
	for _, records := range ans.Records {
		if _, err := log.AppendSpanAsFollower(records, req.CurrentLeaderEpoch); err != nil {
			if diskBroke(err) {
				r.failed(err)
			}
			return err // it names the partition already
		}
	}
	end := log.LogEndOffset()
	r.mu.Lock()
	advanced := r.follower.Advance(ans.HighWatermark, end)
	further := r.catchUp.confirm(end, ans.HighWatermark)
	caughtUp := r.catchUp.answered(req.FetchOffset, end, ans.HighWatermark)
	hw := r.follower.HighWatermark()
	r.mu.Unlock()

	log.Settle(hw)
	if err := r.moveLogStart(min(ans.LogStartOffset, hw), req.CurrentLeaderEpoch, startsLater); err != nil {
		return fmt.Errorf("%s: %w", r, err)
	}
	if caughtUp {
		r.emit(event.CaughtUp, req.CurrentLeaderEpoch, map[string]any{"leo": end})
	}
	r.carryOut(Consequence{Advanced: advanced})
	if advanced || further || slab.Size(ans.Records) > 0 {
		r.notify(anyChange)
	}
	return nil
}

// startsLater is the reason why a follower's log start moves.
const startsLater = "the leader's starts there or later"

// cut truncates or resets the log, as step says.
func (r *Replica) cut(step Step, epoch int32) error {
	log := r.cfg.Log
	reset := step.Kind == ResetTo || step.To < log.LogStartOffset()
	from := log.LogEndOffset()
	r.mu.Lock()
	r.catchUp = catchUp{behind: true, done: r.catchUp.done} // no consumer is served during the cut
	r.mu.Unlock()
	var err error
	switch {
	case reset && step.To < log.LogStartOffset():
		err = r.lower(step.To)
	case reset:
		err = log.Reset(step.To)
	default:
		_, err = log.Truncate(step.To)
	}
	if err == nil && r.cfg.Cut != nil {
		err = r.cfg.Cut(step.To)
	}
	if err != nil {
		r.failed(err)
		return fmt.Errorf("%s: %w", r, err)
	}
	r.mu.Lock()
	if reset {
		r.follower.Reset(step.To)
		if r.cfg.Starts == nil {
			r.durableStart.Store(step.To)
		}
	} else {
		r.follower.Truncated(step.To)
	}
	r.damage = nil // the damage may have been cut off
	r.mu.Unlock()
	switch {
	case reset:
		r.emit(event.LogReset, epoch, map[string]any{"to": step.To, "why": step.Why})
	case step.To < from:
		r.emit(event.LogTruncated, epoch, map[string]any{"from": from, "to": step.To, "why": step.Why})
	}
	r.notify(anyChange)
	return nil
}

// lower resets the log to an offset below its start.
func (r *Replica) lower(to int64) error {
	change := func() error { return r.cfg.Log.Reset(to) }
	if r.cfg.Starts == nil {
		return change()
	}
	return r.cfg.Starts.LowerLogStart(r, to, change)
}
