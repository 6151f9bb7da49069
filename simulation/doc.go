// Package simulation runs whole clusters through faults drawn from a seed, and checks the outcome.
//
// One run is one cluster of real nodes with real clients (kgo) in a bubble of virtual
// time. A seed becomes a Plan: how many brokers and coordinator nodes, topics and
// their replication, timings, segment sizes, producers and readers, and which faults
// are enabled. Every seed enables different faults, because a fault that is always
// there hides what only shows without it. Then a nemesis does harm, several faults at
// a time, while producers write, readers read and a watch looks at everything:
//
//	            ┌── producers ──► History ◄── readers
//	Plan ──► cluster                 │
//	            ▲      └── watch ────┤  (god view, every 100 ms)
//	            └── nemesis          ▼
//	                         heal, wait, read all back, Check
//
// # What must hold
//
//   - What was acknowledged by all in-sync replicas is there, at the offset that the ack named.
//   - No record of an idempotent producer is written twice under one numbering
//     (producer id and epoch), acknowledged or not, unless the first copy had been
//     deleted when the leader that wrote the second one began to lead.
//   - Two readers never see different records at an offset. No reader goes back,
//     skips a record, or is told that what it has read is gone.
//   - A record that was sent after another one's ack comes after it in the log.
//   - The rules of internal/invariant hold. Every replica that may lead has all that was
//     committed, epochs rise, and no high watermark goes back while its leader leads.
//   - A topic that is deleted and created again (Plan.Guest) has nothing of its earlier lives,
//     and no broker that missed some of them stumbles over what it finds on its disk.
//   - Once all faults are healed, the cluster is complete and its replicas are level
//     within a minute, every send is answered, and at the end no goroutine is left.
//   - What is deleted stays deleted, and nothing else goes: topics age, have their
//     records deleted, or are compacted. In a compacted topic the newest acknowledged
//     record of every key is there, and no older one comes back as the newest.
//   - In groups (Plan.WithGroups), no two members own a partition, unless one of them
//     was not heard for as long as the group waits for it. A commit that was refused, or
//     came too late, is never shown. The next owner begins at the newest acknowledged
//     commit, or a newer one, and everything below that was given to a member.
//     Generations rise. At the end each group is Stable and has committed everything.
//   - After a restart of all brokers, a topic can be deleted, and its committed offsets go
//     with it. Its groups stay Empty. They can be deleted, and so can the groups that were
//     created during the faults.
//   - With transactions (Plan.WithTransactions), programs commit, abort, time out, die and
//     linger as zombies, under either protocol and through a change of it. Readers of what is
//     committed meet nothing that [history.Records] calls broken, also in topics that are
//     compacted or age, and a group copies each record of one topic to another exactly once.
//     No zombie commits, and no last stable offset goes back while its leader leads. Whatever
//     is open when all is healed has ended after a timeout, a scan and a round of markers.
//
// # What may be lost
//
// A process crash loses nothing. Power losses and wiped disks lose what was not synced,
// and a flipped bit loses the records around it. So the nemesis counts: brokers that
// have lost records and are not back in every ISR yet must be fewer than the smallest
// min.insync.replicas. With flush.messages=1 (Plan.Synced) power may fail as often as
// it likes, unless disks may also be wiped or rot. Records with acks=1 may be lost
// whenever a leader changes; they are only counted. No topic allows unclean elections.
//
// Where partitions move (Plan.WithMoves) no broker may lose records: a move that ends while a
// replica that stays is out of sync leaves fewer copies than min.insync.replicas, as in Kafka.
//
// TV1 takes a request that comes late for one of the next transaction, here as in Kafka. So
// where it may be spoken, a program starts anew when a request of it has had no answer.
//
// # How far a run can be repeated
//
// A seed decides the plan and everything that the nemesis and the clients draw. When
// several goroutines become ready at the same virtual moment, the scheduler decides the
// order in which they run, and it is not seeded. So the same seed gives the same sort
// of run, not the same run. What fails once in ten runs of a seed is found with -count.
//
//	make sim SEEDS=10000        (./night: on every core; a red run goes into seeds.txt)
//	go test -tags synctests ./simulation -run TestSimulation -seed 94 -seeds 1 -count 20
//
// The tests also show that all of these checks can fail: they find wrong
// histories, and clusters with one guard of the protocol removed (internal/guard).
//
// Start reading at run.go.
package simulation
