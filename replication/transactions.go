package replication

import (
	"context"
	"time"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A Ticket admits the first batch of a transaction, unless a marker has come since it was taken. The
// zero value is none.
type Ticket = partition.Ticket

// Unverified is a ticket that is always accepted.
var Unverified = partition.Unverified

// TicketFor returns the ticket that the caller takes before it asks the transaction's broker about a
// batch. sequence is the batch's first, or -1. The zero Ticket says that nobody has to be asked: the
// transaction is open here, or the batch is a duplicate. It waits for no append. Errors:
// ErrNotLeaderOrFollower, ErrInvalidProducerEpoch.
func (r *Replica) TicketFor(p metadata.Producer, sequence int32, v metadata.TransactionVersion, now time.Time) (Ticket, error) {
	if _, _, err := r.leadership(AnyEpoch); err != nil {
		return Ticket{}, err
	}
	return r.cfg.Log.TicketFor(p, sequence, v, now)
}

// AppendTransactional is AppendIn for a batch of a transaction. It fails with ErrInvalidTxnState if the
// transaction is not open here and the ticket does not stand. A batch without sequence numbers is never
// taken for a duplicate.
func (r *Replica) AppendTransactional(ctx context.Context, leaderEpoch int32, batch []byte, t Ticket, acks int16, now time.Time) (Appended, error) {
	return r.append(ctx, acks, leaderEpoch, func(epoch int32) (partition.AppendInfo, error) {
		return r.cfg.Log.StageWithTicket(batch, t, epoch, now)
	})
}

// AppendMarker is AppendIn with acks=all for a marker; the caller goes on with AwaitCommitted. It fails
// with ErrInvalidProducerEpoch or ErrTransactionCoordinatorFenced if the marker comes too late.
func (r *Replica) AppendMarker(ctx context.Context, leaderEpoch int32, m metadata.Marker, now time.Time) (Appended, error) {
	return r.append(ctx, acksAll, leaderEpoch, func(epoch int32) (partition.AppendInfo, error) {
		r.cfg.Log.Settle(r.HighWatermark())
		return r.cfg.Log.StageMarker(m, epoch, now)
	})
}

// LastStableOffset returns the offset below which this replica knows every transaction to be decided,
// whatever its role. It moves only with the high watermark or the log start, so subscribers hear of it.
func (r *Replica) LastStableOffset() int64 { return r.cfg.Log.LastStableOffset(r.HighWatermark()) }
