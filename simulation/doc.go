// Package simulation, which tests need not import, runs whole clusters through random faults generated from a seed, and
// checks the outcome.
//
// One run is one cluster of real nodes with real clients (kgo) in a synctest bubble, in virtual
// time. A seed determines a Plan: how many brokers and coordinator (Kafka's controller) nodes, topics
// and their replication, timings, segment sizes, producers and readers (consumers), and which faults
// are enabled. Every seed enables different faults, because a fault that is always present hides
// bugs that only show without it. The seed also determines a schedule of these faults, several at a time.
// Package internal/search/explore, which also implements brokertest.Explore, injects them while producers write, readers read
// and a monitor inspects all nodes:
//
//	            ┌── producers ──► History ◄── readers
//	Plan ──► cluster                 │
//	            ▲      └── monitor ──┤  (a snapshot every 100 ms)
//	            └── schedule         ▼
//	                         heal, wait, read all back, Check
//
// # What must hold
//
//   - A record that was acknowledged by all in-sync replicas is in the log, at the offset that the ack named.
//   - No record of an idempotent producer is written twice with the same producer id and
//     epoch, acknowledged or not, unless the first copy had been deleted when the leader
//     that wrote the second one began to lead.
//   - Two readers never see different records at an offset. No reader goes back,
//     skips a record, or is told that what it has read is gone.
//   - A record that was sent after another one's ack comes after it in the log.
//   - The rules of internal/check/invariant hold. Every replica that may lead has all that was
//     committed, epochs increase, and no high watermark goes back while its leader leads.
//   - A topic that is deleted and recreated (Plan.Guest) has no records of its earlier incarnations,
//     and a broker that missed some of them copes with the old logs on its disk.
//   - Once all faults are healed, the cluster is complete and its replicas have caught up
//     within a minute, every send gets a result, and at the end no goroutine is left.
//   - What is deleted stays deleted, and nothing else is deleted, in topics with retention,
//     DeleteRecords or compaction. In a compacted topic the newest acknowledged
//     record of every key is present, and no older one comes back as the newest.
//   - In groups (Plan.WithGroups), no two members own a partition, unless the session or rebalance
//     timeout of one of them has passed. A commit that was rejected, or came too late, is never
//     returned by a fetch. The next owner begins at the newest acknowledged commit, or a newer
//     one, and everything below that was delivered to a member. Generations increase. At the
//     end each group is Stable and has committed everything.
//   - After a restart of all brokers, a topic can be deleted, and its committed offsets go
//     with it. Its groups stay Empty. They can be deleted, and so can the groups that were
//     created during the faults.
//   - With transactions (Plan.WithTransactions), applications commit, abort, time out, die and
//     linger as zombies, under either protocol and through a change of it. read_committed consumers
//     see nothing that [history.Records] reports as broken, also in topics with compaction or
//     retention, and a group copies each record of one topic to another exactly once.
//     No zombie commits, and no last stable offset goes back while its leader leads. A transaction that
//     is open when all faults are healed ends within a timeout, a scan for timeouts and a round of markers.
//   - With a share group (Plan.WithShareGroup), the rules of internal/check/sharecheck hold, also in topics with compaction or
//     retention. At the end every record is final.
//   - With SASL and ACLs (Plan.WithSecurity), while users and rights change, a client with a password or a right is never
//     refused for lack of it, and the coordinator never acts for a client without the right. As in Kafka, a broker may
//     decide from stale users and ACLs, but none older than its process, and not for a request that it forwards.
//   - With the RocketMQ gateway (Plan.WithRocketMQ), which is also killed, its consumer group processes every acknowledged
//     message, after delays, check-backs and retries. No message is stored twice, comes early, or comes despite a rollback.
//
// # What may be lost
//
// A process crash loses nothing. Power losses and wiped disks lose what was not synced,
// and a flipped bit loses the records around it. So a run limits such faults: brokers that
// have lost records and are not back in every ISR yet must be fewer than the smallest
// min.insync.replicas. With flush.messages=1 (Plan.Synced) power losses are not limited,
// unless disks may also be wiped or corrupted. Records with acks=1 may be lost
// whenever a leader changes; they are only counted. No topic allows unclean elections.
//
// With partition reassignments (Plan.WithMoves) no broker may lose records: a reassignment that ends while
// a replica that stays is out of sync leaves fewer copies than min.insync.replicas, as in Kafka.
//
// Transaction version 1 (TV1) attributes a late request to the next transaction, here as in Kafka. So
// in a run that may use TV1, an application restarts when one of its requests gets no response.
//
// # Repeating and shrinking a run
//
// A seed determines the plan and all random choices of the faults and the clients. Under
// "brokersim test", and in ./night, it also determines the order of goroutines, so a run repeats
// exactly. Under go test -tags synctests the same seed gives only a similar run; use -count there.
//
//	make sim SEEDS=10000        (./night: on every core; add a failed run to seeds.txt)
//	go run ./cmd/brokersim test ./simulation -run TestSimulation -seed 94 -seeds 1
//
// A test removes the faults that its first failed seed does not need, for up to two minutes (-shrink), and prints a
// command that runs the remaining schedule:
//
//	go run ./cmd/brokersim test ./simulation -run '^TestGroups$' -seed 94 -seeds 1 -schedule '
//	seed 94
//	at 3.2s: kill-group-coordinator for 2s, seed 8172'
//
// The test and -seed determine the plan. The schedule's first seed is that of the cluster, and the seed of a fault
// determines its targets. Clients crash and pause as their plan says, so shrinking does not change that.
//
// The tests also show that all of these checks can fail: they detect invalid
// histories, and clusters with one guard of the protocol removed (internal/base/guard). The flag -mutant
// removes the guard with that number in any test of seeds.
//
// Start reading at run.go.
package simulation
