package replication

import (
	"context"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// HighWatermarkOffset, given to DeleteRecords as an offset, means the high watermark.
const HighWatermarkOffset int64 = -1

// DeleteRecordsResult describes a DeleteRecords that the leader has carried out on its own log.
type DeleteRecordsResult struct {
	Before int64 // everything below is deleted
	Epoch  int32 // leader epoch
}

// DeleteRecords advances the leader's log start offset to offset, or to the high watermark (KIP-107). It never
// moves the start back. Followers learn the new start with their next fetch; AwaitLowWatermark waits for them.
// Errors:
//   - ErrNotLeaderOrFollower: this broker does not lead.
//   - ErrPolicyViolation: the topic's cleanup.policy does not include delete.
//   - ErrOffsetOutOfRange: offset is negative or above the high watermark.
//   - ErrRequestTimedOut: ctx ended while waiting for the write lock; nothing was deleted.
//   - ErrStorage: the disk failed.
func (r *Replica) DeleteRecords(ctx context.Context, offset int64) (DeleteRecordsResult, error) {
	if err := r.writeLock.acquire(ctx); err != nil {
		return DeleteRecordsResult{}, fmt.Errorf("%s: waiting for the log: %w", r, metadata.ErrRequestTimedOut)
	}
	defer r.releaseWriteLock()
	r.beginRole()
	d, err := r.mayDelete(offset)
	if err != nil {
		return DeleteRecordsResult{}, fmt.Errorf("%s: deleting the records below %d: %w", r, offset, err)
	}
	if err := r.moveLogStart(d.Before, d.Epoch, "its records were deleted"); err != nil {
		return DeleteRecordsResult{}, fmt.Errorf("%s: %w", r, err)
	}
	return d, nil
}

func (r *Replica) mayDelete(offset int64) (DeleteRecordsResult, error) {
	policy := r.cfg.Config().CleanupPolicy
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.role != Leading {
		return DeleteRecordsResult{}, metadata.ErrNotLeaderOrFollower
	}
	if policy.Compact() && !policy.Delete() {
		return DeleteRecordsResult{}, fmt.Errorf("%w: cleanup.policy is %s", metadata.ErrPolicyViolation, policy)
	}
	hw := r.leader.HighWatermark()
	if offset == HighWatermarkOffset {
		offset = hw
	}
	if offset < 0 || offset > hw {
		return DeleteRecordsResult{}, fmt.Errorf("%w: the high watermark is %d", metadata.ErrOffsetOutOfRange, hw)
	}
	return DeleteRecordsResult{Before: offset, Epoch: r.leader.state.LeaderEpoch}, nil
}

// moveLogStart raises the log start offset to offset, if it is lower. The caller holds the write lock.
func (r *Replica) moveLogStart(offset int64, epoch int32, why string) error {
	from := r.cfg.Log.LogStartOffset()
	if offset <= from {
		return nil
	}
	if err := r.cfg.Log.SetLogStart(offset); err != nil {
		r.fail(err)
		return err
	}
	r.logStartMoved(from, epoch, why)
	return nil
}

// logStartMoved emits an event and notifies the Leader and the subscribers, if the log start offset is now above
// from.
func (r *Replica) logStartMoved(from int64, epoch int32, why string) {
	start := r.cfg.Log.LogStartOffset()
	if start <= from {
		return
	}
	r.emit(event.LogStartMoved, epoch, map[string]any{"from": from, "to": start, "why": why})
	if r.cfg.Starts == nil {
		r.SetDurableStart(start)
	} else {
		r.withLeader(time.Now(), noChange) // which replicas may join the ISR depends on it
	}
	r.notify(anyChange)
}

func noChange(*Leader, EventContext) Actions { return Actions{} }

// AwaitLowWatermark waits until the deletion is durable on every replica that is alive or could be elected next. It
// returns the low watermark. Errors:
//   - ErrNotLeaderOrFollower: the leadership in which the records were deleted is over.
//   - ErrRequestTimedOut: ctx ended first.
//
// After either error the records are deleted here, and may be deleted everywhere later.
func (r *Replica) AwaitLowWatermark(ctx context.Context, d DeleteRecordsResult) (low int64, err error) {
	r.withLeader(time.Now(), noChange) // recompute the low watermark: brokers may have come or gone
	if err := r.lowWatermark.Wait(ctx, d.Epoch, d.Before); err != nil {
		return -1, fmt.Errorf("%s: deleting the records below %d, leader epoch %d: %w", r, d.Before, d.Epoch, err)
	}
	return max(r.LowWatermark(), d.Before), nil
}

// LowWatermark returns the smallest durable log start offset among the live or electable replicas, as far as the
// leader knows. It is -1 if this replica does not lead, or if one of them has not fetched yet.
func (r *Replica) LowWatermark() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.lowWatermarkLocked(r.eventContextLocked(time.Now()))
}

func (r *Replica) lowWatermarkLocked(at EventContext) int64 {
	if r.role != Leading {
		return -1
	}
	return r.leader.LowWatermark(r.DurableStart(), at)
}

// DurableStart returns the checkpointed log start offset, which a follower reports to its leader. A start offset
// that is only in memory could be lost in a crash, which would bring back deleted records.
func (r *Replica) DurableStart() int64 {
	if !guard.DurableStart.Holds() {
		return r.cfg.Log.LogStartOffset()
	}
	return min(r.durableStart.Load(), r.cfg.Log.LogStartOffset())
}

// SetDurableStart records that the log start offset has been checkpointed as offset.
func (r *Replica) SetDurableStart(offset int64) {
	if r.durableStart.Swap(offset) != offset {
		r.withLeader(time.Now(), noChange)
	}
}

// startNotDurable reports whether the log start offset is ahead of its checkpoint.
func (r *Replica) startNotDurable() bool { return r.durableStart.Load() < r.cfg.Log.LogStartOffset() }

// A LogStartStore checkpoints log start offsets, which the segment files do not record. Its methods are safe for
// concurrent use and may wait for the disk.
type LogStartStore interface {
	// SaveLogStarts checkpoints the log start offset of every replica, and calls SetDurableStart on each.
	SaveLogStarts() error
	// LowerLogStart checkpoints a log start offset of at most offset for r. Then it calls change, which resets the
	// log, and SetDurableStart. No other checkpoint is written in between, because a checkpointed start above the
	// log's new records would hide them after a crash.
	LowerLogStart(r *Replica, offset int64, change func() error) error
}
