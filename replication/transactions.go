package replication

import (
	"context"
	"time"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A VerificationGuard (KIP-890) allows the first batch of a transaction to be appended, unless a
// marker was written after the guard was taken. The zero value means no guard.
type VerificationGuard = partition.VerificationGuard

// SkipVerification is a verification guard that is always accepted.
var SkipVerification = partition.SkipVerification

// GuardFor returns the verification guard that the caller takes before it verifies a batch with the transaction
// coordinator. sequence is the batch's first sequence number, or -1. The zero VerificationGuard means that no verification is
// needed: the transaction is already open in this partition, or the batch is a duplicate. GuardFor does not wait
// for appends. Errors: ErrNotLeaderOrFollower, ErrInvalidProducerEpoch.
func (r *Replica) GuardFor(p metadata.Producer, sequence int32, v metadata.TransactionVersion, now time.Time) (VerificationGuard, error) {
	if _, _, err := r.checkLeadership(AnyEpoch); err != nil {
		return VerificationGuard{}, err
	}
	return r.cfg.Log.GuardFor(p, sequence, v, now)
}

// AppendTransactional is like AppendIn for a transactional batch. It fails with ErrInvalidTxnState if the
// transaction is not open in this partition and the verification guard t is not valid. A batch without sequence
// numbers is never treated as a duplicate.
func (r *Replica) AppendTransactional(ctx context.Context, leaderEpoch int32, batch []byte, t VerificationGuard, acks int16, now time.Time) (AppendResult, error) {
	return r.append(ctx, acks, leaderEpoch, func(epoch int32) (partition.AppendInfo, error) {
		info, err := r.cfg.Log.StageWithGuard(batch, t, epoch, now)
		r.traceAppend(ctx, AppendResult{info, epoch}, err, acks, batch)
		return info, err
	})
}

// AppendMarker is like AppendIn with acks=all for a transaction marker; the caller then calls AwaitCommitted. It
// fails with ErrInvalidProducerEpoch or ErrTransactionCoordinatorFenced if the marker has a stale epoch.
func (r *Replica) AppendMarker(ctx context.Context, leaderEpoch int32, m metadata.Marker, now time.Time) (AppendResult, error) {
	return r.append(ctx, acksAll, leaderEpoch, func(epoch int32) (partition.AppendInfo, error) {
		r.cfg.Log.Settle(r.HighWatermark())
		info, err := r.cfg.Log.StageMarker(m, epoch, now)
		r.traceMarker(AppendResult{info, epoch}, err, m)
		return info, err
	})
}

// LastStableOffset returns the offset below which this replica knows the outcome of every transaction, in any role.
// It moves only with the high watermark or the log start offset, so subscribers are notified when it does.
func (r *Replica) LastStableOffset() int64 { return r.cfg.Log.LastStableOffset(r.HighWatermark()) }
