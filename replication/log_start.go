package replication

import (
	"context"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
)

// HighWatermarkOffset, given to DeleteRecords as an offset, stands for the high watermark.
const HighWatermarkOffset int64 = -1

// Deleted describes a DeleteRecords that the leader has carried out on its own log.
type Deleted struct {
	Before int64 // everything below is deleted
	Epoch  int32 // leader epoch
}

// DeleteRecords makes the leader's log start at offset, or at the high watermark (KIP-107). A log
// that starts there already, or later, stays as it is. The followers hear of the new start with
// their next fetch; AwaitLowWatermark waits for them. Errors:
//   - ErrNotLeaderOrFollower: this broker does not lead.
//   - ErrPolicyViolation: the topic's cleanup.policy does not include delete.
//   - ErrOffsetOutOfRange: offset is negative or above the high watermark.
//   - ErrRequestTimedOut: ctx ended while others wrote; nothing was deleted.
//   - ErrStorage: the disk failed.
func (r *Replica) DeleteRecords(ctx context.Context, offset int64) (Deleted, error) {
	if err := r.slot.take(ctx); err != nil {
		return Deleted{}, fmt.Errorf("%s: waiting for the log: %w", r, metadata.ErrRequestTimedOut)
	}
	defer r.release()
	r.beginRole()
	d, err := r.mayDelete(offset)
	if err != nil {
		return Deleted{}, fmt.Errorf("%s: deleting the records below %d: %w", r, offset, err)
	}
	if err := r.moveLogStart(d.Before, d.Epoch, "its records were deleted"); err != nil {
		return Deleted{}, fmt.Errorf("%s: %w", r, err)
	}
	return d, nil
}

func (r *Replica) mayDelete(offset int64) (Deleted, error) {
	policy := r.cfg.Config().CleanupPolicy
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.role != Leading {
		return Deleted{}, metadata.ErrNotLeaderOrFollower
	}
	if policy.Compact() && !policy.Delete() {
		return Deleted{}, fmt.Errorf("%w: cleanup.policy is %s", metadata.ErrPolicyViolation, policy)
	}
	hw := r.leader.HighWatermark()
	if offset == HighWatermarkOffset {
		offset = hw
	}
	if offset < 0 || offset > hw {
		return Deleted{}, fmt.Errorf("%w: the high watermark is %d", metadata.ErrOffsetOutOfRange, hw)
	}
	return Deleted{Before: offset, Epoch: r.leader.state.LeaderEpoch}, nil
}

// moveLogStart moves the log start up to offset, if it is below. The caller holds the slot.
func (r *Replica) moveLogStart(offset int64, epoch int32, why string) error {
	from := r.cfg.Log.LogStartOffset()
	if offset <= from {
		return nil
	}
	if err := r.cfg.Log.SetLogStart(offset); err != nil {
		r.failed(err)
		return err
	}
	r.logStartMoved(from, epoch, why)
	return nil
}

// logStartMoved tells everybody that the log now starts later than from, if it does.
func (r *Replica) logStartMoved(from int64, epoch int32, why string) {
	start := r.cfg.Log.LogStartOffset()
	if start <= from {
		return
	}
	r.emit(event.LogStartMoved, epoch, map[string]any{"from": from, "to": start, "why": why})
	if r.cfg.Starts == nil {
		r.SetDurableStart(start)
	} else {
		r.withLeader(time.Now(), nothing) // which replicas may join the ISR depends on it
	}
	r.notify(anyChange)
}

func nothing(*Leader, Moment) Consequence { return Consequence{} }

// AwaitLowWatermark waits until no replica that may lead next, or that is alive, has a record that
// was deleted, or could find it on its disk again. It returns the low watermark. Errors:
//   - ErrNotLeaderOrFollower: the leadership in which the records were deleted is over.
//   - ErrRequestTimedOut: ctx ended first.
//
// After either error the records are deleted here, and may be deleted everywhere later.
func (r *Replica) AwaitLowWatermark(ctx context.Context, d Deleted) (low int64, err error) {
	r.withLeader(time.Now(), nothing) // brokers may have come or gone since the last look
	if err := r.lowWatermark.Wait(ctx, d.Epoch, d.Before); err != nil {
		return -1, fmt.Errorf("%s: deleting the records below %d, leader epoch %d: %w", r, d.Before, d.Epoch, err)
	}
	return max(r.LowWatermark(), d.Before), nil
}

// LowWatermark returns the smallest log start offset of the replicas that count, as far as their
// leader knows. It is -1 if this replica does not lead, or has not heard from all of them.
func (r *Replica) LowWatermark() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.lowWatermarkLocked(r.momentLocked(time.Now()))
}

func (r *Replica) lowWatermarkLocked(at Moment) int64 {
	if r.role != Leading {
		return -1
	}
	return r.leader.LowWatermark(r.DurableStart(), at)
}

// DurableStart returns the log start offset that the disk remembers, which is what a follower
// reports to its leader. A start that is only in memory could be forgotten, which would bring back
// what was deleted.
func (r *Replica) DurableStart() int64 {
	if !guard.DurableStart.Holds() {
		return r.cfg.Log.LogStartOffset()
	}
	return min(r.durableStart.Load(), r.cfg.Log.LogStartOffset())
}

// SetDurableStart notes that the disk remembers that the log starts at offset.
func (r *Replica) SetDurableStart(offset int64) {
	if r.durableStart.Swap(offset) != offset {
		r.withLeader(time.Now(), nothing)
	}
}

// startNotDurable reports whether the log starts later than the disk remembers.
func (r *Replica) startNotDurable() bool { return r.durableStart.Load() < r.cfg.Log.LogStartOffset() }

// A LogStartStore makes the disk remember where logs start, which their files do not tell. Its
// methods are safe for concurrent use and may wait for the disk.
type LogStartStore interface {
	// SaveLogStarts makes the disk remember the log start of every replica, and calls
	// SetDurableStart on each.
	SaveLogStarts() error
	// LowerLogStart makes the disk remember that r's log starts at offset at the latest. Then it
	// calls change, which makes that so, and SetDurableStart. Nothing else is remembered meanwhile:
	// a start above the log's new records would hide them after a crash.
	LowerLogStart(r *Replica, offset int64, change func() error) error
}
