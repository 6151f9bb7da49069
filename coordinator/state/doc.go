// Package state decides which replica leads each partition, which replicas are in sync, which
// brokers take part, and where the replicas of a new topic are placed. It is the state machine that
// every coordinator node feeds with the entries of its Raft log.
//
// The package is no server. It has no goroutine, clock, socket or random source, and never ranges
// over a map: a [Command] carries its time and its seed, and equal commands make equal states, byte
// for byte. Sessions, heartbeats and timeouts belong to package coordinator, which turns their
// consequences into commands.
//
//	            ┌────────────────── State ──────────────────┐
//	Command ──► │ Apply(offset, c)                          │ ──► Result
//	            │   brokers.go     register, fence, ...     │       deltas for brokers
//	            │   partitions.go  AlterPartition, elect    │       an answer for each item
//	            │   topics.go      create, delete           │       elections and why
//	            │   configs.go     alter, record options    │
//	            │   reassign.go    move, cancel             │
//	            │        └──► wish ──► rules.decide         │       who joined, who left
//	            └───────────────────────────────────────────┘
//
// # The rules
//
//   - Decisions are made when a command is applied. Nothing is decided before its entry is
//     committed, so there is no moment between check and act. The brokers receive the
//     deltas and elect nothing.
//   - A command names the epoch that it presumes. If that epoch is over, the command has no effect:
//     a fencing that arrives late cannot hit the broker's next process.
//   - One command may change ten thousand partitions: the death of a broker is one entry, and takes
//     about ten milliseconds. It looks at no topic that it does not concern (index.go).
//   - Every change of a partition raises its partition epoch by one; a new leader, the loss of the
//     leader or the removal of a replica raises the leader epoch too.
//     A command that changes nothing raises neither.
//   - A broker that is fenced or shutting down is in no ISR and leads nothing. So a partition has a
//     leader exactly while its ISR has a member.
//   - A replica that leaves the ISR while the ISR is below min ISR stays eligible (ELR, KIP-966).
//     The high watermark stands still below min ISR, so the eligible replicas hold everything that
//     was committed. With min ISR members in sync the ELR is empty.
//   - A restart that may have lost data ends membership: the broker leaves every ISR and ELR. A
//     clean restart proves itself by the epoch that the broker left on disk, unless the broker was
//     unfenced under a later one.
//   - For groups, the command holds the decision itself, which the active coordinator has made.
//     Here it is only compared and set, and kept within bounds (groups.go).
//
// # Elections
//
// A leader that may stay, stays, unless a preferred election moves the leadership. Otherwise the
// new leader is the first of these, in the order of the replicas:
//
//  1. the preferred replica, if that was asked for and it is in the ISR and live;
//  2. the first live member of the ISR;
//  3. if the ISR is empty: the first live member of the ELR, which then is the ISR;
//  4. if ISR and ELR are empty: the last known leader, if it is live. It may have lost records that
//     it acknowledged, so the election is called unclean and the leader is recovering;
//  5. if unclean elections are enabled or asked for: the first live replica. Its log is the truth
//     from now on, whatever the others had; no other replica is eligible any more;
//  6. none. The next broker to be unfenced is tried at once.
//
// Controlled shutdown (KIP-841) makes no exception: where the broker was the last one in sync, the
// partition waits for it without a leader. The broker stays eligible, and leads again after a clean
// restart. (Kafka does the same since it has the ELR.)
//
// # Reassignment
//
// [Reassign] only adds replicas, which catch up as any follower does. The change that brings the last
// of them into the ISR also removes those that have to go (move.go):
//
//	                  replicas     ISR      leader  From     To
//	                  1 2 3        1 2 3    1
//	to 2 3 4          2 3 4 1      2 3 1    1       1 2 3    2 3 4
//	rather to 2 3 5   2 3 5 4 1    2 3 1    1       1 2 3    2 3 5
//	5 is in sync      2 3 5        2 3 5    2
//
// Kafka remembers who is added and who is removed; a partition here remembers where it came from. So
// a cancel restores the old replicas in their order, also after an override, and a request for
// exactly these is a cancel. While none of them is in sync, a cancel is refused unless one may be
// elected uncleanly, and a request for them is a move like any other. Min ISR counts all replicas.
//
// # Configs
//
// Decisions depend on configs: min.insync.replicas and unclean.leader.election.enable decide
// elections, num.partitions and default.replication.factor the shape of new topics. Because every
// start decides the whole log anew, their values must be in the log, too:
//
//	the log:   old entries │ RecordOptions │ RegisterBroker, FenceBroker, ...  │ RecordOptions │ ...
//	decided    by the configs with         by what the first RecordOptions      by what the next
//	           which the cluster was       says, laid under what                one says
//	           founded (New, Decode)       AlterConfigs has set since
//
// [RecordOptions] becomes the delta [metadata.ResourceConfigured] for [metadata.Options], unless it
// says what is known already. It is the first command of each term: a coordinator node becomes
// active only when this entry is applied, and proposes nothing before it is active. So there can be no
// election between a start with other options and the entry that records them.
//
// The entry that changes min.insync.replicas also takes away the ELR of each partition whose leader
// can commit alone from then on (configs.go: reconsider). Brokers read the config from the same image,
// and so never before the ELR is gone.
//
// [AlterConfigs] sets and deletes configs at run time, for topics, for one broker or for all.
// [metadata.BrokerConfig.In] lays all these layers over each other. [UpdateFeatures] finalizes the level
// of a feature, on which no decision here depends: brokers and their clients go by it.
//
// # What else it keeps
//
// Beside the [metadata.Image], which brokers know as well, the state has the results of the newest
// requests that brokers have forwarded for clients ([Once]). A broker that hears no answer sends the
// request again, to whichever node is active by then. The second copy changes nothing and has the
// result of the first. A broker has [metadata.Lanes] lanes with one request at a time on each, so
// there is never more to remember than one result for each lane. Raft's snapshots have these results,
// and brokers are not sent them.
//
// Start reading at command.go, then election.go. The stories in testdata/stories illustrate each
// rule with a sequence of commands and their outcomes.
package state
