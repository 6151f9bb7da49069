// Package replication makes the replicas of one partition agree.
//
// Four rules keep a committed record from being lost. Everything else here follows from them or
// makes them fast.
//
//  1. A log is truncated where its leader epochs diverge from the leader's, and for no other reason
//     (KIP-101, KIP-279, KIP-320). The high watermark is the wrong place: it reaches a follower one
//     fetch late, so a record above it may be committed.
//  2. The high watermark is the smallest log end offset among the maximal ISR: all replicas that
//     are in sync or are only proposed to be (KIP-497). It stands still while the ISR is smaller
//     than min.insync.replicas (KIP-966), so a replica that leaves the ISR then has everything that
//     is committed, and stays eligible.
//  3. The ISR changes by compare-and-set on the partition epoch, one proposal at a time, and a
//     leader believes that it has changed when the metadata log says so.
//  4. An ack belongs to a leader epoch and an offset. That offset 42 is committed in epoch 3 says
//     nothing about a record that was written there in epoch 2.
//
// A committed record is one below the high watermark of a leader. Leaders are elected from the ISR
// or the ELR, whose members all have every committed record (2, 3), and no replica drops one (1).
// What a producer was told is true of the record that it sent (4).
//
// # Who does what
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
//	   │ answer: records and high watermark, or where the logs diverge
//	┌──┴── Fetcher: one goroutine for each pair of brokers ┐
//	│  Replica, following: Follower decides to append, cut │
//	│  or reset its log                                    │
//	└──────────────────────────────────────────────────────┘
//
// [Leader] and [Follower] decide. They are told what happens, and when, and return what is to be
// done. They have no goroutine, lock, clock or disk, so each decision can be read on one screen and
// tested with a table.
//
// [Replica] and [Fetcher] act. A Replica owns a log and a role. It runs on its callers' goroutines:
// that of a request appends, reads, and waits in AwaitCommitted until the [Watermark] has passed
// what it wrote. A Fetcher has one goroutine, which copies from one other broker.
//
// # The path of a record
//
// Append writes the record to the leader's log, with the next offset and the leader epoch. If the
// topic asks for a sync, AwaitSynced waits for one, which is shared with everything written
// meanwhile; until then nobody may see the record and the leader does not count it. A follower's
// fetch names its log end offset and the epoch of the record before that. If the leader has another
// epoch there, it sends no records but says where that epoch ends in its own log, and the follower
// truncates its log and asks again. Otherwise the records go into the follower's log byte for byte.
// Only the *next* fetch tells the leader that they are written. Then the high watermark moves, the
// producer is answered, and the answer to that fetch takes the new high watermark back to the
// follower.
//
// # A change of leadership
//
// The coordinator elects a leader, and the metadata log spreads the news. Apply ends the old role
// at once: from then on requests are refused, and callers that wait are told that the leadership is
// over. The new role begins as soon as nobody writes to the log any more. So a batch that was being
// written when the news came lies wholly before the new epoch, belongs to the old one, and is not
// acked. A new leader keeps the high watermark that it had as a follower. How far its followers
// are, it learns only from fetches in its own epoch. A new follower leaves its log as it is until a
// fetch has found where it diverges from the leader's.
//
// A leader that finds its log damaged stops if another replica can lead; see damage.go.
//
// No mutex is held while waiting for a disk, and Apply waits for no disk at all: a broker whose
// disk hangs still hears that it was deposed.
//
// # What is deleted
//
// DeleteRecords (KIP-107) and retention move the start of a log. The new log start offset travels
// like a high watermark: the leader's answer takes it to the follower, and the follower's next
// fetch takes it back. The low watermark is the smallest log start offset, and a DeleteRecords is
// answered when the low watermark has reached its offset. Three rules keep deleted records from
// coming back after that. A follower reports a log start only when its disk remembers it. The low
// watermark waits for the replicas on live brokers, and for all that could be elected as they are:
// the maximal ISR and the ELR. And no replica joins the ISR with a log that starts before the
// leader's.
//
// # Transactions
//
// A marker is replicated like any batch, and every replica learns from its own log which transactions
// are open or aborted. The last stable offset follows from that and the high watermark, so nothing
// more travels, and a new leader knows it at once. A consumer with read_committed reads below it. No
// replica compacts a marker away while it knows of another that is outside the ISR: that one may have
// the transaction's records, and would never learn how it ended.
//
// # Throttles, and readers on followers
//
// A [Throttle] slows the copying for replicas outside the ISR (throttle.go). A follower serves consumers
// what its present leader has called committed, and the leader says which follower (nearest.go).
//
// # What it is not
//
// The package elects no leaders: coordinator/state does. It does not know the bytes of the
// protocol: package broker translates Fetch and implements [LeaderEndpoint]. It stores nothing
// except through [partition.Log]; the broker checkpoints high watermarks, and log starts when asked
// to ([LogStartStore]).
//
// # Where to start
//
// Start with testdata: each file is the story of a bug that Kafka once had, and of what prevents it
// here. TestMutantsAreKilled removes one rule at a time and shows which story then ends badly. Then
// read leader.go and isr.go, follower.go, replica.go and fetcher.go, in this order.
package replication
