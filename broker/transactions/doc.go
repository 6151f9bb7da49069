// Package transactions, which tests need not import, implements a broker's two roles in transactions.
//
// As the transaction coordinator, which leads a transactional id's partition of __transaction_state, the
// broker drives the state machine of package transaction. A request yields a step (a state transition), the
// step is appended as a record, and markers are sent once a Prepare record is committed. Raft is not involved.
//
// As the leader of a partition, the broker verifies the partition with the transaction coordinator before it
// appends a transaction's first batch.
//
//	producer ── InitProducerId, AddPartitionsToTxn, EndTxn ──► transaction coordinator ──► __transaction_state
//	    │                                                       ▲           │                (shard.go)
//	    │                          AddPartitionsToTxn (admit.go)│           │WriteTxnMarkers (markers.go)
//	    └────── Produce, TxnOffsetCommit ──────────────────► a partition's leader
//
// A shard is the broker's state for one partition of __transaction_state in one leader epoch (package shards).
//
// # Rules
//
//   - A step is computed from the newest entry, committed or not. But it has no visible effect before it
//     is committed: no response, not even a rejection, no marker and no event (shard.go).
//   - An appended step is carried out even if its client has stopped waiting.
//   - A marker is resent until it is written or its topic is deleted, and waits if its partition has no
//     leader. A new transaction coordinator sends all markers again.
//   - A marker request names the topic id and the partition's leader epoch, and is rejected if either differs.
//   - A request that arrives while markers are being written waits for them briefly. Kafka returns
//     CONCURRENT_TRANSACTIONS immediately, and so does a strict cluster.
//
// No lock is held while another is acquired, and the broker waits for every goroutine that is started here.
//
// Start reading at api_end_txn.go, then shard.go and markers.go.
package transactions
