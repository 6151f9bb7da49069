// Package transactions implements a broker's part in transactions. It has two.
//
// As the id's broker, which leads the partition of __transaction_state of a transactional id, it
// drives package transaction: a request becomes a step, the step a record, and a committed decision
// markers. Kafka calls this the transaction coordinator. Nothing of it goes through Raft.
//
// As the leader of a partition, it asks the id's broker before it takes a transaction's first batch.
//
//	producer ── InitProducerId, AddPartitionsToTxn, EndTxn ──► the id's broker ──► __transaction_state
//	    │                                                       ▲           │        (shard.go)
//	    │                          AddPartitionsToTxn (admit.go)│           │WriteTxnMarkers (markers.go)
//	    └────── Produce, TxnOffsetCommit ──────────────────► a partition's leader
//
// # Rules
//
//   - A step is decided on the newest entry, committed or not. But nothing follows from it before it
//     is committed: no answer, not even a refusal, no marker and no event (shard.go).
//   - A step that is appended is seen through, also if its client has stopped waiting.
//   - A marker is sent until it is written, or its topic is deleted. A partition without a leader is
//     waited for. The next broker of the id sends all markers again.
//   - A marker names the topic's id and the partition's leader epoch, and is written in no other.
//   - A request that comes while markers are on their way waits for them a little. Kafka answers
//     CONCURRENT_TRANSACTIONS at once, and so does a strict cluster.
//
// All locks are leaves, and no goroutine is begun that the broker does not join.
//
// Start reading at api_end_txn.go, then shard.go and markers.go.
package transactions
