package partition

import (
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// Commons is the former name of [SharedResources].
//
// Deprecated: use SharedResources.
type Commons = SharedResources

// ErrGivenUp is the former name of [ErrCompactionAborted].
//
// Deprecated: use ErrCompactionAborted.
var ErrGivenUp = ErrCompactionAborted

// Compacted is the former name of [CompactionResult].
//
// Deprecated: use CompactionResult.
type Compacted = CompactionResult

// Tails is the former name of [TailBudget].
//
// Deprecated: use TailBudget.
type Tails = TailBudget

// NewTails is the former name of [NewTailBudget].
//
// Deprecated: use NewTailBudget.
func NewTails(limit int64) *TailBudget { return NewTailBudget(limit) }

// Aborted is the former name of [AbortedTransaction].
//
// Deprecated: use AbortedTransaction.
type Aborted = AbortedTransaction

// Ticket is the former name of [VerificationGuard].
//
// Deprecated: use VerificationGuard.
type Ticket = VerificationGuard

// Unverified is the former name of [SkipVerification].
//
// Deprecated: use SkipVerification.
var Unverified = SkipVerification

// StageWithTicket is the former name of [Log.StageWithGuard].
//
// Deprecated: use StageWithGuard.
func (l *Log) StageWithTicket(batch []byte, guard VerificationGuard, leaderEpoch int32, now time.Time) (AppendInfo, error) {
	return l.StageWithGuard(batch, guard, leaderEpoch, now)
}

// TicketFor is the former name of [Log.GuardFor].
//
// Deprecated: use GuardFor.
func (l *Log) TicketFor(p metadata.Producer, sequence int32, v metadata.TransactionVersion, now time.Time) (VerificationGuard, error) {
	return l.GuardFor(p, sequence, v, now)
}
