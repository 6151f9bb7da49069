package replication

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// Appended says where in the log a batch is, and in which leader epoch it was appended.
type Appended struct {
	partition.AppendInfo
	Epoch int32 // leader epoch
}

// acksAll, as the value of acks, asks for an answer once the batch is committed.
const acksAll = -1

// Append writes one batch to the leader's log, patching it in place, and returns when it is
// written. If the batch owes a sync then (Appended.SyncOwed), the caller must call AwaitSynced, and
// nobody sees the batch before that. With acks=-1, the ISR must have min.insync.replicas members
// before anything is written. Errors:
//   - ErrNotLeaderOrFollower: this broker does not lead, or ceased to while it wrote. In the second
//     case the batch may be in the log, and may even survive.
//   - ErrNotEnoughReplicas: nothing was written.
//   - ErrRequestTimedOut: ctx ended while others wrote; nothing was written.
//   - the errors of partition.Log.AppendAsLeader, as they are: they name the partition already.
func (r *Replica) Append(ctx context.Context, batch []byte, acks int16, now time.Time) (Appended, error) {
	return r.AppendIn(ctx, AnyEpoch, batch, acks, now)
}

// AppendIn is Append for a caller whose decision to write depends on what the log holds in one
// leadership, so that it must not write in another. It fails with ErrNotLeaderOrFollower if this
// broker does not lead in that leader epoch any more, or not yet.
func (r *Replica) AppendIn(ctx context.Context, epoch int32, batch []byte, acks int16, now time.Time) (Appended, error) {
	return r.append(ctx, acks, epoch, func(epoch int32) (partition.AppendInfo, error) {
		return r.cfg.Log.Stage(batch, epoch, now)
	})
}

// AppendAnySize is AppendIn for a batch of the broker's own, to which max.message.bytes and segment.bytes do not
// apply.
func (r *Replica) AppendAnySize(ctx context.Context, epoch int32, batch []byte, acks int16, now time.Time) (Appended, error) {
	return r.append(ctx, acks, epoch, func(epoch int32) (partition.AppendInfo, error) {
		return r.cfg.Log.StageAnySize(batch, epoch, now)
	})
}

// AnyEpoch, in the place of a leader epoch, stands for the one in which this broker leads.
const AnyEpoch = -1

// A staging stages a batch in the log, in a leader epoch. The slot is held meanwhile.
type staging func(epoch int32) (partition.AppendInfo, error)

func (r *Replica) append(ctx context.Context, acks int16, in int32, put staging) (Appended, error) {
	a, err := r.stage(ctx, acks, in, put)
	if err != nil {
		if errors.Is(err, metadata.ErrNotEnoughReplicas) {
			r.reportUnderMinISR()
		}
		return Appended{}, err
	}
	a.AppendInfo, err = r.cfg.Log.AwaitWritten(a.AppendInfo)
	r.BeginPendingRole() // the next role may have waited for this write
	if err != nil {
		r.failed(err)
		return Appended{}, err
	}
	if !a.SyncOwed() {
		// The time after the write, which may have been slow: no follower could have the batch
		// before.
		if err := r.appended(a.Epoch, a.LastOffset+1, time.Now()); err != nil {
			return Appended{}, err
		}
	}
	return a, nil
}

// stage gives the batch its place in the log, in the present leader epoch. Other batches can be
// staged while this one is being written, so that they share a write.
func (r *Replica) stage(ctx context.Context, acks int16, in int32, put staging) (Appended, error) {
	if err := r.slot.take(ctx); err != nil {
		return Appended{}, fmt.Errorf("%s: waiting for the log: %w", r, metadata.ErrRequestTimedOut)
	}
	defer r.release()
	if r.isPending() {
		if err := r.cfg.Log.AwaitStaged(); err != nil {
			r.failed(err)
			return Appended{}, err
		}
		r.beginRole()
	}
	epoch, err := r.mayAppend(acks, in)
	if err != nil {
		return Appended{}, fmt.Errorf("%s: %w", r, err)
	}
	info, err := put(epoch)
	if err != nil {
		if diskBroke(err) {
			r.failed(err)
		}
		return Appended{}, err
	}
	return Appended{AppendInfo: info, Epoch: epoch}, nil
}

// AwaitSynced waits for the sync that an append owes, if it owes one: it does the sync itself,
// unless another caller came first. Only then is the batch shown, counts for the high watermark,
// and may be acked. Errors:
//   - ErrStorage: the sync failed.
//   - ErrNotLeaderOrFollower: the leadership in which the batch was written is over. The batch may
//     be in the log, and may even survive.
func (r *Replica) AwaitSynced(a Appended) error {
	if !a.SyncOwed() {
		return nil
	}
	if err := r.cfg.Log.AwaitSynced(a.AppendInfo); err != nil {
		r.failed(err)
		return err
	}
	return r.appended(a.Epoch, r.cfg.Log.LogEndOffset(), time.Now())
}

// appended tells the Leader where its own log ends now, unless the leadership has ended meanwhile.
// If several callers have waited for one sync, the first tells it for all.
func (r *Replica) appended(epoch int32, logEnd int64, now time.Time) error {
	r.mu.Lock()
	at := r.momentLocked(now)
	if r.role != Leading || r.leader.state.LeaderEpoch != epoch {
		r.mu.Unlock()
		return fmt.Errorf("%s: leader epoch %d ended during the append: %w", r, epoch, metadata.ErrNotLeaderOrFollower)
	}
	news := logEnd > r.leader.logEnd
	c := r.leader.Appended(logEnd, at)
	r.publishLocked()
	r.mu.Unlock()
	if news {
		r.carryOut(c)
		what := LogEndMoved
		if c.Advanced {
			what |= HighWatermarkMoved
		}
		r.notify(what)
	}
	return nil
}

// AwaitCommitted waits until a batch that Append has written is synced, if a sync is owed, and
// committed. That is what acks=all promises. Errors:
//   - ErrNotLeaderOrFollower: the leadership in which the batch was written is over.
//   - ErrNotEnoughReplicasAfterAppend: the batch is committed, but the ISR has fallen below
//     min.insync.replicas since.
//   - ErrRequestTimedOut: ctx ended first. It does not end the wait for a sync.
//   - ErrStorage: the sync failed.
//
// After any of these errors the batch may still be committed later.
func (r *Replica) AwaitCommitted(ctx context.Context, a Appended) error {
	if err := r.AwaitSynced(a); err != nil {
		return err
	}
	return r.uncommitted(a, r.highWatermark.Wait(ctx, a.Epoch, a.LastOffset+1))
}

// CommittedAlready reports whether AwaitCommitted would return at once, and with which error. After
// an append to the only replica in the ISR this is always so, unless a sync is owed. Then the
// producer is answered without waking another goroutine, which takes an eighth off the processor time
// (BenchmarkExchange/rf=1 in bench).
func (r *Replica) CommittedAlready(a Appended) (already bool, err error) {
	if a.SyncOwed() {
		return false, nil
	}
	already, err = r.highWatermark.ended(goal{a.Epoch, a.LastOffset + 1, guard.MinISRAfterAppend.Holds()})
	return already, r.uncommitted(a, err)
}

// uncommitted adds to why the batch that is not known to be committed. It returns nil if why is
// nil.
func (r *Replica) uncommitted(a Appended, why error) error {
	if why == nil {
		return nil
	}
	return fmt.Errorf("%s at offset %d, leader epoch %d: %w", r, a.BaseOffset, a.Epoch, why)
}

// AwaitPassed waits until the high watermark of a leader epoch has reached an offset, however few
// replicas are in sync meanwhile. Errors:
//   - ErrNotLeaderOrFollower: that leadership is over.
//   - ErrRequestTimedOut: ctx ended first.
func (r *Replica) AwaitPassed(ctx context.Context, epoch int32, offset int64) error {
	if err := r.highWatermark.WaitPassed(ctx, epoch, offset); err != nil {
		return fmt.Errorf("%s up to offset %d, leader epoch %d: %w", r, offset, epoch, err)
	}
	return nil
}

// diskBroke tells a failed disk from a batch that the log has refused.
func diskBroke(err error) bool { return errors.Is(err, metadata.ErrStorage) }
