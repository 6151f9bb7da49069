// Package consumergroup, which tests need not import, is the state machine of one group: its members, its current
// generation, their assignments, and the timeouts that end a membership or a generation. Most of this comment describes
// a classic group; the section on server-side groups says what differs for the others.
//
// The package is pure. A [Group] receives events with the current time, and returns responses to
// requests, group metadata records to commit, and when to be called again. It has no goroutine, lock,
// clock or random source, ranges over no map, and knows neither Raft nor the wire format. It does not
// store offsets either: those are records of __consumer_offsets, and this package only has the checks
// that decide whether a client may commit them.
//
// The Group proposes records and holds requests and responses meanwhile. The members and the rules of their protocol
// are in a classicGroup (classic_*.go), a consumerGroup (consumer_*.go) or a shareGroup (share_group.go). The last two
// are the server-side groups, whose common part is a serverGroup (server_*.go). A change of protocol replaces one of
// these values with another (migrate.go).
//
// # Where a group lives
//
// The group coordinator is a broker, as in Kafka, but the Group runs on the active coordinator (Kafka's
// controller):
//
//	members             the group coordinator                 the active coordinator
//	───────             leads the group's partition           runs the Group
//	                    of __consumer_offsets
//	JoinGroup,
//	SyncGroup, ... ───► makes a member id, relays ──────────► Handle
//	                                                            │ Propose: records
//	                                                            ▼
//	                                                       Raft: one entry
//	                                                            │
//	                    Replay ◄───── metadata log ◄────────────┤
//	                      │ up to Response.Offset               ▼
//	◄── response ◄────────┴─────────────────────────────── Committed: the responses
//
//	OffsetCommit ─────► CheckCommit, by the replayed metadata,
//	                    under the lock that appends ──► ImplicitHeartbeat (a heartbeat)
//
// Elsewhere the Raft log holds commands, and the decision is made when they are applied. Here many
// small events precede one decision (rejoins, expiring sessions), so the coordinator decides first,
// and the entry holds the result: a list of [Record]. Replay turns them into [Metadata], which is the same
// on every coordinator node and every broker. Everything that a member may rely on is committed: state,
// generation, protocol, group leader, and for each member its id, instance id, timeouts, subscription
// and assignment. A member's epoch is the generation. State that matters only to waiting requests stays
// in memory: a new member before its first generation, ids that were issued but not used yet, and every
// deadline.
//
// # The rules
//
//  1. A generation is formed when every member has rejoined or its rebalance timeout has passed. A member
//     revokes partitions as required before it rejoins, so no two members consume one partition.
//  2. No client learns of uncommitted state. A response that may reflect a record waits for its entry and
//     carries the entry's offset; the group coordinator holds it until it has replayed up to that offset.
//     So when a member of the new generation starts consuming, commits of the old one are already
//     rejected, and a deposed coordinator has not exposed any of its uncommitted decisions.
//  3. There is one proposal at a time. Requests that arrive meanwhile wait and are then handled
//     together, so a thousand members that leave at once need only two entries.
//  4. The group's clock is paused while a proposal is in flight and while the group coordinator is
//     unreachable (Freeze, Thaw). No request of a member can be handled then, so no member times out.
//  5. An offset commit names member, instance and generation, and each must be the current one.
//     Only an empty group accepts commits that name no member.
//  6. The group coordinator generates a new member's id before it relays the first request. If
//     the join is resent, it carries the same id and belongs to the same member, so a retry
//     creates no duplicate member.
//
// # States
//
//	                 first to join                     all have joined, or time is up
//	┌───────┐       ┌────────────────────┐ generation+1 ┌─────────────────────┐
//	│ Empty ├──────►│ PreparingRebalance ├─────────────►│ CompletingRebalance │
//	└────▲──┘       └──────▲──▲──────┬───┘              └──┬───────────────┬──┘
//	     └─ no member left ┼──┼──────┘                     │ a member      │ the leader
//	                       │  │   joins, leaves, times out │               │ has assigned
//	                       │  └────────────────────────────┘   ┌────────┐  │
//	                       └───────────────────────────────────┤ Stable │◄─┘
//	                           joins, leaves, times out        └────────┘
//
// An Empty group may be deleted. The Group takes no part in that: the caller checks the group metadata,
// and deletes it with a compare-and-set.
//
// Every transition is committed. Timeouts and errors are Kafka's (KIP-62, 134, 345, 394, 814).
// An empty group gathers members for group.initial.rebalance.delay.ms. Members must rejoin within the longest of
// their rebalance timeouts, and then sync within the same time. A member that was given an id must use it within its
// session timeout. A member that has not been in a generation yet may wait five minutes.
//
// # Failover
//
// A coordinator that loses the leadership, or does not know the outcome of a proposal, calls Close, which
// fails all waiting requests so that clients retry. The next active coordinator, after a Raft barrier, calls
// [Rebuild] with the group metadata: the same generation, full sessions, no waiting requests. A Stable group
// continues and no member notices. A rebalance continues from its last committed state: the members get
// REBALANCE_IN_PROGRESS and rejoin, or the group leader assigns again. New members were not committed yet,
// so they start again. The same happens when the group moves to another group coordinator (Moved).
//
// # Server-side groups
//
// In a consumer group of KIP-848 and in a share group, the coordinator assigns, each member has its own epoch, and a
// [MemberHeartbeat] is the only request. Rules 2 to 4, the relays and the failover are the same. The others are:
//
//  1. The group epoch rises when a member joins, leaves or changes its subscription, and when a subscribed topic
//     changes. The next heartbeat of any member computes a target for that epoch.
//  2. A member owns the partitions that it was assigned or is still revoking. It gets a partition of its target
//     only when no other member owns it. In a share group it gets its whole target at once.
//  3. A member that must revoke partitions stays at its epoch until it has confirmed that. If its rebalance
//     timeout passes first, it is removed.
//  4. An offset commit names the member's epoch, or an earlier one since which the member has owned the partition.
//  5. A consumer group can have classic members, and changes its type with one record.
//
// A change of one member is one small record, so the bytes for a join grow with the number of members and not with its
// square. The group coordinator builds each response from the metadata that it has replayed, so a request that was
// executed twice gets the right response. Begin with server_scenarios_test.go.
//
// # Differences from Kafka
//
//   - Kafka sends members a new generation before anything is stored, and reuses its number after a
//     failover. Here the generation is committed first (rule 2).
//   - Where Kafka's choice depends on the order of a hash map (the next group leader, or which of
//     two protocols with equally many votes), the member that joined first wins here.
//   - If a member sends a Join or Sync again while the earlier one still waits, the earlier one gets
//     REBALANCE_IN_PROGRESS; Kafka drops it.
//   - A rejected join does not create the group.
//   - A changed topic raises the group epoch at once, and a member gets its partitions in the first response. Kafka is
//     later, and so is a strict group (server_strict.go).
//   - A static member may join again under its own member id, because a relayed join can be executed twice.
//   - No timeout runs while a proposal is in flight (rule 4).
//
// # Where to start
//
// Start with testdata: each file is a data-driven test, beginning with TwoJoinOneDies.txt.
// TestMutantsAreKilled removes one rule at a time and shows which of those tests, and which random run, then
// fails. After that read request.go, decision.go and metadata.go (input and output), group.go, core.go and
// propose.go (proposing and committing), classic_join.go, classic_rebalance.go and classic_sync.go, and checks.go for
// brokers.
package consumergroup
