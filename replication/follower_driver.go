package replication

import (
	"context"
	"fmt"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/slab"
)

// A catchUp tracks a follower's state relative to its leader during one leader epoch, based on fetch responses.
type catchUp struct {
	behind, done    bool
	hasAllCommitted bool  // the latest response left no committed records to fetch
	matchesLeader   bool  // the log is a prefix of the leader's
	confirmedHW     int64 // offsets below it are in this log, and this leader reported them as committed
}

// confirm records a response without a divergence, and reports whether consumers may now read further.
func (c *catchUp) confirm(end, leaderHW int64) (further bool) {
	before := c.confirmedHW
	c.matchesLeader, c.hasAllCommitted, c.confirmedHW = true, end >= leaderHW, max(before, min(end, leaderHW))
	return c.confirmedHW > before
}

// justCaughtUp returns true once per leader epoch, when a replica that was behind first has all committed records.
func (c *catchUp) justCaughtUp(from, end, leaderHW int64) (caughtUp bool) {
	c.behind = c.behind || from < leaderHW
	if c.done || end < leaderHW {
		return false
	}
	c.done = true
	return c.behind
}

// position returns the position from which this replica fetches from the given leader. The bool is false if the
// replica does not follow that leader, or not yet. The position tells the leader how far this log goes, so position
// first fsyncs any batches that still need it, left from a leadership or from before a crash.
func (r *Replica) position(leader int32) (FetchPartition, bool) {
	r.mu.Lock()
	ok := r.role == Following && r.state.Leader == leader
	follower := r.follower
	r.mu.Unlock()
	if !ok {
		return FetchPartition{}, false
	}
	if err := r.cfg.Log.Flush(); err != nil {
		r.fail(err)
		return FetchPartition{}, false
	}
	pos := follower.Position(r.cfg.Log)
	pos.ID, pos.Topic = r.cfg.ID, r.cfg.Topic
	pos.LogStartOffset = min(pos.LogStartOffset, r.DurableStart())
	return pos, true
}

// applyResponse applies the leader's response to req to the log. After an error, the caller should back off from
// this partition.
func (r *Replica) applyResponse(ctx context.Context, req FetchPartition, resp FetchedPartition) error {
	if err := r.writeLock.acquire(ctx); err != nil {
		return err
	}
	defer r.releaseWriteLock()
	r.beginRole()
	r.mu.Lock()
	following, follower := r.role == Following, r.follower
	r.mu.Unlock()
	if !following {
		return nil
	}
	switch step := follower.Answer(req, resp, r.cfg.Log); step.Kind {
	case AppendRecords:
		return r.appendFetched(req, resp)
	case TruncateTo, ResetTo:
		return r.truncateOrReset(step, req.CurrentLeaderEpoch)
	case TryLater:
		return fmt.Errorf("%s: %w", r, step.Err)
	default: // Ignore
		return nil
	}
}

// appendFetched appends the fetched records and adopts the leader's high watermark and log start offset.
func (r *Replica) appendFetched(req FetchPartition, resp FetchedPartition) error {
	log := r.cfg.Log
	if end := log.LogEndOffset(); resp.LogStartOffset >= end {
		// The leader's log starts at or after the end of this one, so all local records are obsolete. The leader's
		// next batch may begin below the local log end (partition/start_within_batch.go), and the log accepts such
		// a batch only if its start offset equals its end offset.
		if err := r.moveLogStart(end, req.CurrentLeaderEpoch, startsLater); err != nil {
			return fmt.Errorf("%s: %w", r, err)
		}
	}
	for _, records := range resp.Records {
		if _, err := log.AppendSpanAsFollower(records, req.CurrentLeaderEpoch); err != nil {
			if isStorageError(err) {
				r.fail(err)
			}
			return err // it names the partition already
		}
	}
	end := log.LogEndOffset()
	r.mu.Lock()
	advanced := r.follower.Advance(resp.HighWatermark, end)
	further := r.catchUp.confirm(end, resp.HighWatermark)
	caughtUp := r.catchUp.justCaughtUp(req.FetchOffset, end, resp.HighWatermark)
	hw := r.follower.HighWatermark()
	r.mu.Unlock()

	r.traceCopy(req, end, hw)
	log.Settle(hw)
	if err := r.moveLogStart(min(resp.LogStartOffset, hw), req.CurrentLeaderEpoch, startsLater); err != nil {
		return fmt.Errorf("%s: %w", r, err)
	}
	if caughtUp {
		r.emit(event.CaughtUp, req.CurrentLeaderEpoch, map[string]any{"leo": end})
	}
	r.applyConsequence(Actions{Advanced: advanced})
	if advanced || further || slab.Size(resp.Records) > 0 {
		r.notify(anyChange)
	}
	return nil
}

// startsLater is the reason that the LogStartMoved event gives when a follower's log start offset moves.
const startsLater = "the leader's starts there or later"

// truncateOrReset truncates or resets the log, as step says.
func (r *Replica) truncateOrReset(step Step, epoch int32) error {
	log := r.cfg.Log
	reset := step.Kind == ResetTo || step.To < log.LogStartOffset()
	from := log.LogEndOffset()
	r.mu.Lock()
	r.catchUp = catchUp{behind: true, done: r.catchUp.done} // stop serving consumers during the truncation
	r.mu.Unlock()
	var err error
	switch {
	case reset && step.To < log.LogStartOffset():
		err = r.resetBelowStart(step.To)
	case reset:
		err = log.Reset(step.To)
	default:
		_, err = log.Truncate(step.To)
	}
	if err == nil && r.cfg.Cut != nil {
		err = r.cfg.Cut(step.To)
	}
	if err != nil {
		r.fail(err)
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
	r.damage = nil // the truncation may have removed the corrupt part
	r.mu.Unlock()
	r.tracePosition(!reset)
	switch {
	case reset:
		r.emit(event.LogReset, epoch, map[string]any{"to": step.To, "why": step.Why})
	case step.To < from:
		r.emit(event.LogTruncated, epoch, map[string]any{"from": from, "to": step.To, "why": step.Why})
	}
	r.notify(anyChange)
	return nil
}

// resetBelowStart resets the log to an offset below its current start offset.
func (r *Replica) resetBelowStart(to int64) error {
	change := func() error { return r.cfg.Log.Reset(to) }
	if r.cfg.Starts == nil {
		return change()
	}
	return r.cfg.Starts.LowerLogStart(r, to, change)
}
