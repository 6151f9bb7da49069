// Package replication, which tests need not import, keeps the replicas of one partition consistent.
//
// Four rules prevent the loss of a committed record. The rest of the package follows from these rules or optimizes
// them.
//
//  1. A log is truncated where its leader epochs diverge from the leader's, and for no other reason
//     (KIP-101, KIP-279, KIP-320). The high watermark is the wrong place: it reaches a follower one
//     fetch late, so a record above it may be committed.
//  2. The high watermark is the smallest log end offset among the maximal ISR: all replicas that
//     are in sync or are only proposed to be (KIP-497). It does not advance while the ISR is smaller
//     than min.insync.replicas (KIP-966), so a replica that leaves the ISR then has everything that
//     is committed, and stays eligible.
//  3. The ISR changes by compare-and-set on the partition epoch, one proposal at a time, and a
//     leader treats the change as committed only when it appears in the metadata log.
//  4. An ack belongs to a leader epoch and an offset. That offset 42 is committed in epoch 3 says
//     nothing about a record that was written there in epoch 2.
//
// A record is committed if it is below a leader's high watermark. Leaders are elected from the ISR or the ELR,
// whose members have every committed record (rules 2 and 3), and no replica truncates a committed record (rule 1).
// An ack always refers to the record that the producer sent (rule 4).
//
// # Components
//
//	         produce                                fetch (consumers)
//	            │                                      ▲ below the high watermark
//	            ▼                                      │
//	┌── Replica, leading ──────────────────────────────┴───┐
//	│  Append ──► partition.Log ──► Leader.Appended        │
//	│                                  │                   │   Proposal
//	│  AwaitCommitted ◄── Watermark ◄──┤ Leader: progress, ├──────────────► coordinator
//	│                                  │ high watermark,   │   (AlterPartition)
//	│  Read ───────────► Leader.Fetched┘ ISR               │◄────────────── metadata log:
//	└──▲───────────────────────────────────────────────────┘   Apply
//	   │ FetchRequest: offset, its last epoch, leader epoch
//	   │ response: records and high watermark, or where the logs diverge
//	┌──┴── Fetcher: one goroutine for each pair of brokers ┐
//	│  Replica, following: Follower decides to append,     │
//	│  truncate or reset its log                           │
//	└──────────────────────────────────────────────────────┘
//
// [Leader] and [Follower] are pure state machines. They receive events with the current time and return the actions
// to take. They have no goroutine, lock, clock or disk, so each decision is short and can be tested with a table.
//
// [Replica] and [Fetcher] perform the actions. A Replica owns a log and a role, and runs on its callers'
// goroutines: the goroutine of a request appends, reads, and waits in AwaitCommitted until the [Watermark] has
// passed its batch. A Fetcher has one goroutine, which fetches from one other broker.
//
// # The path of a record
//
// Append writes the record to the leader's log, with the next offset and the leader epoch. If the topic requires an
// fsync, AwaitSynced waits for it; concurrent appends share one fsync. Until then the record is invisible to
// readers and does not count for the high watermark. A follower's fetch carries its log end offset and the epoch of
// its last record. If the leader has a different epoch at that offset, it returns the end offset of the follower's
// epoch in its own log instead of records, and the follower truncates and fetches again. Otherwise the follower
// appends the records byte for byte. The leader learns that they are written only from the *next* fetch. Then it
// advances the high watermark, responds to the producer, and returns the new high watermark in the response to that
// fetch.
//
// # A change of leadership
//
// The coordinator (Kafka's controller) elects a leader, and the metadata log carries the change to the brokers.
// Apply ends the old role immediately: new requests are rejected, and waiting callers get ErrNotLeaderOrFollower.
// The new role begins as soon as no write to the log is in progress. So a batch that was being written during the
// change lies entirely before the new epoch, belongs to the old one, and is not acked. A new leader keeps the high
// watermark that it had as a follower, and learns its followers' positions only from fetches in its own epoch. A
// new follower leaves its log unchanged until a fetch finds where it diverges from the leader's.
//
// A leader that finds its log damaged stops if another replica can lead; see damage.go.
//
// No mutex is held during disk I/O, and Apply never waits for the disk, so a broker whose disk hangs still learns
// that it has lost the leadership.
//
// # Deleting records
//
// DeleteRecords (KIP-107) and retention advance the log start offset. The new offset propagates like the high
// watermark: a fetch response carries it to the follower, and the follower's next fetch confirms it. The low
// watermark is the smallest log start offset, and DeleteRecords completes when the low watermark reaches its
// offset. Three rules keep deleted records from reappearing after that. A follower reports a log start offset only
// once it is durable. The low watermark waits for the replicas on live brokers and for all that could be elected
// without fetching again (the maximal ISR and the ELR). A replica whose log starts before the leader's cannot join
// the ISR.
//
// # Transactions
//
// A transaction marker is replicated like any other batch, and every replica derives the open and aborted
// transactions from its own log. The last stable offset follows from those and the high watermark, so no extra
// state is replicated and a new leader knows it immediately. A read_committed consumer reads below it. Compaction
// keeps markers while the replica knows of a replica outside the ISR, which may have the transaction's records and
// would otherwise never learn the outcome.
//
// # Throttling and fetching from followers
//
// A [Throttle] limits replication to replicas outside the ISR (throttle.go). A follower serves consumers the
// records that its current leader has reported as committed, and the leader chooses the follower (nearest.go).
//
// # Out of scope
//
// Package coordinator/state elects leaders. Package broker translates Fetch requests from and to the wire protocol
// and implements [LeaderEndpoint]. This package stores data only through [partition.Log]; the broker checkpoints
// high watermarks and, on request, log start offsets ([LogStartStore]).
//
// # Where to start
//
// Start with testdata: each file is a data-driven test that shows a bug that Kafka once had and the rule that
// prevents it here. TestMutantsAreKilled disables one rule at a time and shows which test then fails. Then read
// leader.go, isr.go, follower.go, replica.go and fetcher.go, in this order.
package replication
