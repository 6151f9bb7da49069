package replication

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// AppendResult says where in the log a batch is, and in which leader epoch it was appended.
type AppendResult struct {
	partition.AppendInfo
	Epoch int32 // leader epoch
}

// acksAll is the acks value that asks for a response once the batch is committed.
const acksAll = -1

// Append writes one batch to the leader's log, modifying it in place, and returns when it is written. If the batch
// still needs an fsync (AppendResult.SyncOwed), the caller must call AwaitSynced, and readers do not see the batch
// until then. With acks=-1, the ISR must have min.insync.replicas members before anything is written. Errors:
//   - ErrNotLeaderOrFollower: this broker does not lead, or lost the leadership during the write. In the second
//     case the batch may be in the log, and may even survive.
//   - ErrNotEnoughReplicas: nothing was written.
//   - ErrRequestTimedOut: ctx ended while waiting for the write lock; nothing was written.
//   - the errors of partition.Log.AppendAsLeader, as they are: they name the partition already.
func (r *Replica) Append(ctx context.Context, batch []byte, acks int16, now time.Time) (AppendResult, error) {
	return r.AppendIn(ctx, AnyEpoch, batch, acks, now)
}

// AppendIn is like Append, but writes only in the given leader epoch. It is for callers whose decision to write
// depends on what the log held in that epoch. It fails with ErrNotLeaderOrFollower if this broker does not
// currently lead in that epoch.
func (r *Replica) AppendIn(ctx context.Context, epoch int32, batch []byte, acks int16, now time.Time) (AppendResult, error) {
	return r.append(ctx, acks, epoch, func(epoch int32) (partition.AppendInfo, error) {
		info, err := r.cfg.Log.Stage(batch, epoch, now)
		r.traceAppend(ctx, AppendResult{info, epoch}, err, acks, batch)
		return info, err
	})
}

// AppendAnySize is like AppendIn for a batch that the broker itself creates. max.message.bytes and segment.bytes do
// not apply to it.
func (r *Replica) AppendAnySize(ctx context.Context, epoch int32, batch []byte, acks int16, now time.Time) (AppendResult, error) {
	return r.append(ctx, acks, epoch, func(epoch int32) (partition.AppendInfo, error) {
		return r.cfg.Log.StageAnySize(batch, epoch, now)
	})
}

// AnyEpoch, passed as a leader epoch, matches whichever epoch this broker currently leads in.
const AnyEpoch = -1

// A stageFunc stages a batch in the log with the given leader epoch. It is called with the write lock held.
type stageFunc func(epoch int32) (partition.AppendInfo, error)

func (r *Replica) append(ctx context.Context, acks int16, in int32, put stageFunc) (AppendResult, error) {
	a, err := r.stage(ctx, acks, in, put)
	if err != nil {
		if errors.Is(err, metadata.ErrNotEnoughReplicas) {
			r.reportUnderMinISR()
		}
		return AppendResult{}, err
	}
	a.AppendInfo, err = r.cfg.Log.AwaitWritten(a.AppendInfo)
	r.BeginPendingRole() // the next role may have waited for this write
	if err != nil {
		r.fail(err)
		return AppendResult{}, err
	}
	if !a.SyncOwed() {
		// Use the time after the write, which may have been slow. Followers could not fetch the batch earlier, so
		// the write must not count as their lag.
		if err := r.advanceLogEnd(a.Epoch, a.LastOffset+1, time.Now()); err != nil {
			return AppendResult{}, err
		}
	}
	return a, nil
}

// stage assigns the batch its offsets in the log, in the current leader epoch. Other batches can be staged while
// this one is being written, so that they share a write.
func (r *Replica) stage(ctx context.Context, acks int16, in int32, put stageFunc) (AppendResult, error) {
	if err := r.writeLock.acquire(ctx); err != nil {
		return AppendResult{}, fmt.Errorf("%s: waiting for the log: %w", r, metadata.ErrRequestTimedOut)
	}
	defer r.releaseWriteLock()
	if r.isPending() {
		if err := r.cfg.Log.AwaitStaged(); err != nil {
			r.fail(err)
			return AppendResult{}, err
		}
		r.beginRole()
	}
	epoch, err := r.mayAppend(acks, in)
	if err != nil {
		return AppendResult{}, fmt.Errorf("%s: %w", r, err)
	}
	info, err := put(epoch)
	if err != nil {
		if isStorageError(err) {
			r.fail(err)
		}
		return AppendResult{}, err
	}
	return AppendResult{AppendInfo: info, Epoch: epoch}, nil
}

// AwaitSynced waits for the fsync of an append, if it needs one. It performs the fsync unless another caller
// already does. Only afterwards does the batch become visible, count for the high watermark, and qualify for an
// ack. Errors:
//   - ErrStorage: the sync failed.
//   - ErrNotLeaderOrFollower: the leadership in which the batch was written is over. The batch may
//     be in the log, and may even survive.
func (r *Replica) AwaitSynced(a AppendResult) error {
	if !a.SyncOwed() {
		return nil
	}
	if err := r.cfg.Log.AwaitSynced(a.AppendInfo); err != nil {
		r.fail(err)
		return err
	}
	return r.advanceLogEnd(a.Epoch, r.cfg.Log.LogEndOffset(), time.Now())
}

// advanceLogEnd reports the new log end offset to the Leader, unless the leadership has ended. If several callers
// waited for the same fsync, the first one reports for all.
func (r *Replica) advanceLogEnd(epoch int32, logEnd int64, now time.Time) error {
	r.mu.Lock()
	at := r.eventContextLocked(now)
	if r.role != Leading || r.leader.state.LeaderEpoch != epoch {
		r.mu.Unlock()
		return fmt.Errorf("%s: leader epoch %d ended during the append: %w", r, epoch, metadata.ErrNotLeaderOrFollower)
	}
	grew := logEnd > r.leader.logEnd
	c := r.leader.Appended(logEnd, at)
	r.publishLocked()
	r.mu.Unlock()
	if grew {
		r.applyConsequence(c)
		what := LogEndMoved
		if c.Advanced {
			what |= HighWatermarkMoved
		}
		r.notify(what)
	}
	return nil
}

// AwaitCommitted waits until a batch written by Append is fsynced, if required, and committed. This is the
// guarantee of acks=all. Errors:
//   - ErrNotLeaderOrFollower: the leadership in which the batch was written is over.
//   - ErrNotEnoughReplicasAfterAppend: the batch is committed, but the ISR has fallen below
//     min.insync.replicas since.
//   - ErrRequestTimedOut: ctx ended first. It does not end the wait for a sync.
//   - ErrStorage: the sync failed.
//
// After any of these errors the batch may still be committed later.
func (r *Replica) AwaitCommitted(ctx context.Context, a AppendResult) error {
	if err := r.AwaitSynced(a); err != nil {
		return err
	}
	return r.wrapCommitError(a, r.highWatermark.Wait(ctx, a.Epoch, a.LastOffset+1))
}

// CommittedAlready reports whether AwaitCommitted would return immediately, and with which error. That is always
// the case if the leader is the only ISR member and no fsync is pending. The caller can then respond without waking
// another goroutine, which saves CPU time (BenchmarkExchange/rf=1 in bench).
func (r *Replica) CommittedAlready(a AppendResult) (already bool, err error) {
	if a.SyncOwed() {
		return false, nil
	}
	already, err = r.highWatermark.poll(waitTarget{a.Epoch, a.LastOffset + 1, guard.MinISRAfterAppend.Holds()})
	return already, r.wrapCommitError(a, err)
}

// wrapCommitError adds the partition, offset and leader epoch of the batch to the error why. It returns nil if why
// is nil.
func (r *Replica) wrapCommitError(a AppendResult, why error) error {
	if why == nil {
		return nil
	}
	return fmt.Errorf("%s at offset %d, leader epoch %d: %w", r, a.BaseOffset, a.Epoch, why)
}

// AwaitPassed waits until the high watermark reaches offset in the given leader epoch. Unlike AwaitCommitted, it
// does not fail if the ISR is too small. Errors:
//   - ErrNotLeaderOrFollower: that leadership is over.
//   - ErrRequestTimedOut: ctx ended first.
func (r *Replica) AwaitPassed(ctx context.Context, epoch int32, offset int64) error {
	if err := r.highWatermark.WaitPassed(ctx, epoch, offset); err != nil {
		return fmt.Errorf("%s up to offset %d, leader epoch %d: %w", r, offset, epoch, err)
	}
	return nil
}

// isStorageError distinguishes a disk failure from a batch that the log has rejected.
func isStorageError(err error) bool { return errors.Is(err, metadata.ErrStorage) }
