// Package transaction decides what becomes of one transactional id: who may use it, which partitions
// its transaction has, and how that ends. It is pure: no goroutine, lock, clock or disk. Package
// broker/transactions drives it. In Kafka this is TransactionCoordinator with TransactionMetadata.
//
// An [Entry] is all that is known of an id. A request makes a [Step] of it, which is one record of
// __transaction_state, or an error:
//
//	      Init          Add               End                    Complete
//	Dead ─────► Empty ─────► Ongoing ─────────► PrepareCommit ─────────► CompleteCommit
//	                            │      End, TimeOut, Init       (every partition
//	                            └─────────────► PrepareAbort ─── has its marker) ──► CompleteAbort
//
// From both Complete states it goes on as from Empty, and from all three Expire leads back to Dead.
//
// # Two protocols
//
// With TV1 a producer keeps its epoch from one transaction to the next. So nobody can tell to which
// of them a late request belongs. With TV2 (KIP-890) every end raises the epoch: a late request is
// refused, and an EndTxn that is sent again is known by the epoch before. The version of a request
// says which protocol it speaks. An abort that no client has asked for goes by the feature
// transaction.version, and raises the epoch in both.
//
// # Rules
//
//   - Prepare is the decision. Nothing changes it, and until it is complete everybody is told
//     CONCURRENT_TRANSACTIONS.
//   - Whoever takes an id over has its open transaction aborted first, in an epoch that the producer
//     before never had.
//   - No client gets the last epoch, 32767: it is kept for the markers that end the one before. Then
//     comes another producer id.
//
// # Where Kafka differs
//
//   - There a fenced producer that asks for its next epoch aborts its successor's transaction before
//     it is refused. Here it is only refused.
//   - There the epoch before is not in the record, so that a request which is sent again after a
//     failover may be fenced. Nor are the ids of topics, so that a marker may go to another topic of
//     the same name. Here both are tagged fields, which Kafka's tools pass over (record.go).
//
// Start reading at entry.go, then init.go, add.go and end.go.
package transaction
