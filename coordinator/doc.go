// Package coordinator decides the state of the cluster: which brokers are alive, which
// topics exist, which replica leads each partition, and which replicas are in sync. It is
// what Kafka calls the controller.
//
// One, three or five nodes agree by Raft. One of them is active and decides; the others stand by
// and tell brokers what was decided. Any minority of the nodes may crash, and all of them may
// restart. The package is not a general store: the decisions are made in package state, which is
// pure and deterministic, and they are communicated in Kafka's own messages over package wire. The
// package never calls a broker, except to find out whether it is alive.
//
// # From a request to a broker
//
//	broker                        active node                    other nodes
//	──────                        ───────────                    ───────────
//	AlterPartition, heartbeat ──► rpc_*.go: a state.Command
//	                              propose ──► Raft log ────────► Raft log
//	                                            │ a majority       │ told of the
//	                                            │ has stored it    │ commit later
//	                                          fsm.Apply          fsm.Apply
//	                                            │ state.Apply decides, the same on all
//	                                            ├─► events (EmitAt: told once)
//	                                            ├─► history: image, deltas
//	◄── answer ─────────────────────────────────┘     │
//	Fetch __cluster_metadata, long poll ──────────────┘ ◄── from any node
//
// Raft's log holds commands: a request, with the epoch that it presumes. Elections and all other
// consequences happen when the entry is applied, so the ten thousand partitions of a dead broker
// take one entry, and a late command about an older incarnation does nothing. The changes leave as
// deltas, numbered with the index of their entry: the metadata offset. Entries that change nothing
// are not passed on to brokers, so the numbers have gaps. Raft's term does not leave this package,
// except as the leader epoch of the metadata log.
//
// # The metadata log
//
// Brokers Fetch partition 0 of the topic __cluster_metadata, id 00…01, from any node:
//
//   - FetchOffset is the next offset wanted: the newest applied one plus 1. The answer holds the
//     committed changes at and above it, one record batch each (wire.MetadataBatch). HighWatermark
//     is the offset of the newest change that this node knows to be committed, plus 1; a broker
//     that has applied HighWatermark-1 has caught up with this node.
//   - A node keeps the newest few thousand changes. If FetchOffset lies before them, the answer
//     has no records but a SnapshotID. FetchSnapshot returns that image, an encoded
//     metadata.Image, piece by piece. EndOffset is exclusive, like all ends: it is the image's
//     Offset() plus 1, and the FetchOffset to continue with. SNAPSHOT_NOT_FOUND means that the
//     broker must Fetch again to get a newer one.
//   - CurrentLeader names the active node. Brokers should follow that one: the other nodes learn of
//     a commit with Raft's next message, which may take twice the CommitTimeout (a second). A long
//     poll ends early when the active node changes.
//
// Answers on a connection are sent in the order of the requests, and a long poll holds back those
// behind it. So a broker has one connection for its session (registration and heartbeats), and
// others for the metadata log and for everything else.
//
// # Sessions
//
// Only the active node has sessions (active.go; the rules are in sessions.go, which is pure). A
// registration begins a session and each heartbeat renews it, under one broker epoch. A
// heartbeat of an unfenced broker that has not applied what another broker had applied one session
// ago renews nothing, because the others would wait for this one in vain. A node that
// becomes active first commits and applies an entry of its own and then gives every unfenced broker
// a full session; so does a node that finds that it was asleep itself. A failover of the
// coordinator therefore fences no broker.
//
// Death and silence differ. When the connection that carried a broker's last heartbeat is closed,
// the active node dials the broker's INTERNAL listener once. If the connection is refused, there is
// no process, and the broker is fenced at once (broker.gone). Any other outcome means nothing, and
// silence ends the session after its timeout (session.expired).
//
// A fenced broker is unfenced by a heartbeat which shows that the broker has applied its own
// registration. A broker that wants to shut down is allowed to only when it leads nothing and every
// active broker has applied the change that took away its last leadership.
//
// # Groups
//
//	the group's broker             active node                       every node, every broker
//	──────────────────             ───────────                       ────────────────────────
//	JoinGroup, SyncGroup,          rpc_groups.go
//	Heartbeat, LeaveGroup ───────► groups.ask ──► consumergroup.Group
//	in an Envelope, with                            │ Propose
//	a wire.Relay                                    ▼
//	                               state.ChangeGroup ──► Raft ─────► metadata.GroupChanged
//	◄── answer, shown up to        Committed ◄────────────┘
//
// While a node is active, it runs a machine for each group that has something to do (groups.go).
// One goroutine owns all machines and waits for nothing but events; other goroutines commit the
// entries and report the outcomes as events. ChangeGroup compares and sets, based on the
// metadata offset of the group's newest fact. An entry that forms a generation, or that would
// make the group's kept changes too large, holds the whole group. Only package consumergroup
// knows what is in the entries.
//
//   - The Envelope of a relayed request has a tagged field, a wire.Relay: which broker relays, in
//     which leader epoch of the group's partition of __consumer_offsets, the id of a new member,
//     and the client's host. The answer's Envelope has another one: the metadata offset of the
//     newest fact that the answer shows. Kafka has neither tag.
//   - Relayed requests are answered as soon as their answers are ready, not in the order of the
//     requests: a JoinGroup may wait for minutes.
//   - Only requests from the group's broker, in the epoch that this node knows, are
//     accepted. Others are answered NOT_COORDINATOR. When the leadership changes, the
//     members get full sessions.
//   - A deposed node answers all waiting requests with NOT_CONTROLLER in the envelope: whether the
//     request was carried out is not known, and the broker may ask the next node the same.
//   - A deadline of a member takes effect only once the group's broker has been heard from after
//     the deadline, and if a broker is silent for more than three heartbeat intervals, that time
//     does not count for the members of its groups. So members expire neither because their group's
//     broker died nor because this node slept.
//   - A node that becomes active rebuilds the groups that have members at once, and the others when
//     somebody asks for them.
//
// # What holds
//
//   - Only what is committed is passed on, and only in order. An answer that says "done" is sent
//     after the entry is in this node's history.
//   - A command whose outcome Raft does not know is answered NOT_CONTROLLER; every command may be
//     sent again without harm. Most name the epoch that they presume. Clients' requests have a number
//     instead, and the state remembers their results (state.Once).
//   - The first entry of each term records the options on which decisions depend (takeOver in raft.go).
//     Whoever is active has applied it, so no decision is based on what another start was told.
//   - Data that must be the newest is read from the fsm first, and only then does an
//     empty entry prove that this node still leads (verify). In the other order the node
//     could be deposed in between.
//   - No goroutine waits for Raft's futures. They wait for the fsm or the end of the term
//     (propose.go), because a node that is shut down between commit and apply forgets its futures.
//   - Nothing in this package transfers leadership, because Raft's transfer can get stuck. A new
//     cluster only uses the last step of a transfer, to elect at once (campaign.go).
//   - A node whose disk fails crashes alone: it closes itself and reports the failure
//     (Config.Failed). Raft would panic instead and take the user's process along; see store.go.
//   - Close returns when every goroutine has ended, even while the node is paused or cut off.
//
// # Reading order
//
// node.go, raft.go and campaign.go (the life of a node), propose.go, fsm.go and history.go (the
// way of an entry), active.go and sessions.go, groups.go and groups_*.go, then the APIs: one
// file each, rpc_*.go. journal.go, ops.go, store.go and snapshots.go are Raft's disk in memory;
// with Config.Database, store_bolt.go takes the place of the first three, identity.go checks
// whose directory it is, and bolt_check.go looks for damage in the database. log_trim.go limits
// the bytes in Raft's log. Package raftnet is Raft's network.
package coordinator
