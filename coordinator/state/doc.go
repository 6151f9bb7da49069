// Package state, which tests need not import, is the state machine of the coordinator (Kafka's controller). It decides
// which replica leads each partition, which replicas are in sync, which brokers are in the cluster, and where the
// replicas of a new topic are placed. Every coordinator node applies the entries of its Raft log to it.
//
// The package is not a server. It has no goroutine, clock, socket or random source, and never depends on map order: a
// [Command] carries its time and its seed, and equal commands produce equal states, byte for byte. Sessions,
// heartbeats and timeouts belong to package coordinator, which turns their consequences into commands.
//
//	            ┌────────────────── State ──────────────────┐
//	Command ──► │ Apply(offset, c)                          │ ──► Result
//	            │   brokers.go     register, fence, ...     │       deltas for brokers
//	            │   partitions.go  AlterPartition, elect    │       a result for each item
//	            │   topics.go      create, delete           │       elections and why
//	            │   configs.go     alter, record options    │
//	            │   reassign.go    move, cancel             │
//	            │        └──► intent ──► rules.decide       │       who joined, who left
//	            └───────────────────────────────────────────┘
//
// # The rules
//
//   - Decisions are made when a command is applied. Nothing is decided before its entry is committed, so there is no
//     race between checking and acting. Brokers receive the deltas and hold no elections themselves.
//   - A command names the epoch that it expects. If that epoch has ended, the command has no effect, so a late
//     FenceBroker cannot fence the broker's next process.
//   - One command may change ten thousand partitions: the death of a broker is one entry (BenchmarkFence). A command
//     reads only the topics that it affects (index.go).
//   - Every change of a partition raises its partition epoch by one; a new leader, the loss of the leader or the
//     removal of a replica raises the leader epoch too. A command that changes nothing raises neither.
//   - A broker that is fenced or shutting down is in no ISR and leads no partition. So a partition has a leader
//     exactly while its ISR is not empty.
//   - A replica that leaves the ISR while the ISR is below min ISR stays eligible (ELR, KIP-966). The high watermark
//     does not advance below min ISR, so the eligible replicas hold everything that was committed. Once the ISR has
//     min ISR members, the ELR is empty.
//   - After a restart that may have lost data, the broker leaves every ISR and ELR. A restart counts as clean if the
//     broker presents the epoch that it left on disk, and was not unfenced under a later one.
//   - For consumer groups, the command holds a decision that the active coordinator has already made. This package
//     only applies it with a compare-and-set and enforces size limits (groups.go).
//
// # Elections
//
// The current leader stays if it is still eligible, unless a preferred election moves the leadership. Otherwise the
// new leader is the first of these, in the order of the replicas:
//
//  1. the preferred replica, if that was asked for and it is in the ISR and live;
//  2. the first live member of the ISR;
//  3. if the ISR is empty: the first live member of the ELR, which then is the ISR;
//  4. if ISR and ELR are empty: the last known leader, if it is live. It may have lost records that
//     it acknowledged, so the election is called unclean and the leader is recovering;
//  5. if unclean elections are enabled or asked for: the first live replica. Its log is authoritative
//     from now on, whatever the others had; no other replica is eligible any more;
//  6. none. The election is retried as soon as a replica's broker is unfenced.
//
// The same rules apply to a controlled shutdown (KIP-841): if the broker was the last in-sync replica, the partition
// has no leader until it returns. The broker stays eligible, and leads again after a clean restart. Kafka does the
// same in the versions that have the ELR.
//
// # Reassignment
//
// [Reassign] only adds replicas, which catch up as any follower does. The change that brings the last of them into
// the ISR also removes the replicas that are not in the target (move.go):
//
//	                  replicas     ISR      leader  From     To
//	                  1 2 3        1 2 3    1
//	to 2 3 4          2 3 4 1      2 3 1    1       1 2 3    2 3 4
//	rather to 2 3 5   2 3 5 4 1    2 3 1    1       1 2 3    2 3 5
//	5 is in sync      2 3 5        2 3 5    2
//
// Kafka stores which replicas are being added and removed; here a partition stores its original replicas. So a
// cancellation restores the original replicas in their order, even after the target was overridden, and a request for
// exactly those replicas is a cancellation. While none of them is in sync, a cancellation is rejected unless one of
// them may be elected uncleanly, and a request for them is an ordinary reassignment. The effective min ISR is based
// on all replicas, old and new.
//
// # Configs
//
// Decisions depend on configs: min.insync.replicas and unclean.leader.election.enable affect elections, and
// num.partitions and default.replication.factor affect new topics. Every start replays the log and makes its
// decisions again, so these values must be in the log too:
//
//	the log:   old entries │ RecordOptions │ RegisterBroker, FenceBroker, ...  │ RecordOptions │ ...
//	decided    by the configs with         by what the first RecordOptions      by what the next
//	           which the cluster was       says, overridden by what             one says
//	           created (New, Decode)       AlterConfigs has set since
//
// [RecordOptions] becomes the delta [metadata.ResourceConfigured] for [metadata.OptionsResource], unless the values are
// unchanged. It is the first command of each term: a coordinator node becomes active only when this entry is applied,
// and proposes nothing before it is active. So no election can happen between a start with different options and the
// entry that records them.
//
// The entry that changes min.insync.replicas also clears the ELR of each partition whose ISR is large enough to
// commit from then on (reevaluatePartitions in configs.go). Brokers read the config from the same image, so they
// never see the new value before the ELR is cleared.
//
// [AlterConfigs] sets and deletes configs at run time, for topics, for one broker or for all.
// [metadata.BrokerConfig.In] merges all these layers. [UpdateFeatures] finalizes the level of a feature. No decision
// in this package depends on feature levels; brokers and their clients use them.
//
// # Deduplication of forwarded requests
//
// Besides the [metadata.Image], which brokers also have, the state stores the results of the newest requests that
// brokers have forwarded for clients ([DeduplicatedRequest]). A broker that gets no response sends the request again, to whichever
// node is active by then. The second copy changes nothing and gets the result of the first. A broker has
// [metadata.ForwardingSlots] forwarding slots with one request at a time in each, so the state keeps at most one result per
// slot. These results are in Raft's snapshots, but are not sent to brokers.
//
// Start reading at command.go, then election.go. The data-driven tests in testdata/stories illustrate each rule with
// a sequence of commands and their results.
package state
