package replication

import (
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// Moment is the former name of [EventContext].
//
// Deprecated: use EventContext.
type Moment = EventContext

// Consequence is the former name of [Actions].
//
// Deprecated: use Actions.
type Consequence = Actions

// Brokers is the former name of [BrokerLookup].
//
// Deprecated: use BrokerLookup.
type Brokers = BrokerLookup

// Deleted is the former name of [DeleteRecordsResult].
//
// Deprecated: use DeleteRecordsResult.
type Deleted = DeleteRecordsResult

// Appended is the former name of [AppendResult].
//
// Deprecated: use AppendResult.
type Appended = AppendResult

// Ticket is the former name of [VerificationGuard].
//
// Deprecated: use VerificationGuard.
type Ticket = VerificationGuard

// Unverified is the former name of [SkipVerification].
//
// Deprecated: use SkipVerification.
var Unverified = SkipVerification

// TicketFor is the former name of [Replica.GuardFor].
//
// Deprecated: use GuardFor.
func (r *Replica) TicketFor(p metadata.Producer, sequence int32, v metadata.TransactionVersion, now time.Time) (VerificationGuard, error) {
	return r.GuardFor(p, sequence, v, now)
}
