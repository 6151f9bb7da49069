// Package transaction, which tests need not import, is the state machine of one transactional id: which producer may
// use it, which partitions its transaction has, and how the transaction ends. It is pure: no goroutine, lock, clock or
// disk. Package broker/transactions drives it. In Kafka this is TransactionCoordinator with TransactionMetadata.
//
// An [Entry] is the state of an id. Applying a request to it yields an error or a [Step], a state transition
// that is stored as one record of __transaction_state:
//
//	      Init          Add               End                    Complete
//	Dead ─────► Empty ─────► Ongoing ─────────► PrepareCommit ─────────► CompleteCommit
//	                            │      End, TimeOut, Init       (every partition
//	                            └─────────────► PrepareAbort ─── has its marker) ──► CompleteAbort
//
// Both Complete states have the same transitions as Empty, and Expire leads from all three back to Dead.
//
// # Two protocols
//
// With transaction version 1 (TV1) a producer keeps its epoch from one transaction to the next, so a broker
// cannot tell to which of them a late request belongs. With TV2 (KIP-890) the end of each transaction bumps the
// epoch: a late request is rejected, and a retried EndTxn is recognized by the previous epoch. The version of a
// request determines its protocol. An abort that no client has requested uses the protocol of the feature
// transaction.version, and bumps the epoch in both.
//
// # Rules
//
//   - A Prepare state fixes the outcome. Until the transaction is complete, every request gets
//     CONCURRENT_TRANSACTIONS.
//   - When a new producer takes over an id, the open transaction is aborted first, in an epoch that the
//     previous producer never had.
//   - No client gets the last epoch, 32767: it is reserved for the markers that end epoch 32766. After
//     that, the transactional id gets a new producer id.
//
// # Where Kafka differs
//
//   - In Kafka, a fenced producer that asks for its next epoch aborts its successor's transaction before
//     it is rejected. Here it is only rejected.
//   - Kafka's record lacks the previous epoch, so a request that is retried after a failover may be
//     fenced. It also lacks topic ids, so a marker may go to a recreated topic of the same name. Here
//     both are stored in tagged fields, which Kafka's tools ignore (record.go).
//
// Start reading at entry.go, then init.go, add.go and end.go.
package transaction
