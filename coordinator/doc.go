// Package coordinator, which tests need not import, implements the coordinator (Kafka's controller). It decides the
// state of the cluster: which brokers are alive, which topics exist, which replica leads each partition, and which
// replicas are in sync.
//
// One, three or five nodes form a Raft quorum. One node is active and makes the decisions; the others are standbys
// that also serve the metadata log to brokers. Any minority of the nodes may crash, and all of them may restart. The
// package is not a general store: the decisions are made in package state, which is pure and deterministic, and are
// sent to brokers in Kafka's own messages through package wire. The package never connects to a broker, except to
// find out whether it is alive.
//
// # From a request to a broker
//
//	broker                        active node                    other nodes
//	──────                        ───────────                    ───────────
//	AlterPartition, heartbeat ──► rpc_*.go: a state.Command
//	                              propose ──► Raft log ────────► Raft log
//	                                            │ a majority       │ learn of the
//	                                            │ has stored it    │ commit later
//	                                          fsm.Apply          fsm.Apply
//	                                            │ state.Apply decides, the same on all
//	                                            ├─► events (EmitAt: emitted once)
//	                                            ├─► metadataLog: image, deltas
//	◄── response ───────────────────────────────┘     │
//	Fetch __cluster_metadata, long poll ──────────────┘ ◄── from any node
//
// Raft's log holds commands: a request together with the epoch that it expects. Elections and all other consequences
// are computed when the entry is applied. So the ten thousand partitions of a dead broker need only one entry, and a
// late command about an older incarnation has no effect. Brokers receive the changes as deltas, numbered with the
// index of their Raft entry; this number is the metadata offset. Entries that change nothing are not sent to brokers,
// so the offsets have gaps. Raft's term is visible outside this package only as the leader epoch of the metadata log.
//
// # The metadata log
//
// Brokers Fetch partition 0 of the topic __cluster_metadata, id 00…01, from any node:
//
//   - FetchOffset is the next offset wanted: the newest applied one plus 1. The response holds the committed changes
//     at and above it, one record batch each (wire.MetadataBatch). HighWatermark is the offset of the newest change
//     that this node knows to be committed, plus 1; a broker that has applied HighWatermark-1 has caught up with this
//     node.
//   - A node keeps the newest few thousand changes. If FetchOffset is older, the response has a SnapshotID instead of
//     records. FetchSnapshot returns that snapshot, an encoded metadata.Image, in chunks. EndOffset is exclusive,
//     like all end offsets: it is the image's Offset() plus 1, and the FetchOffset to continue with.
//     SNAPSHOT_NOT_FOUND means that the broker must Fetch again to get the id of a newer snapshot.
//   - CurrentLeader names the active node. Brokers should fetch from that node, because the others learn of a commit
//     only with Raft's next message, which may take twice the CommitTimeout (a second). A long poll ends early when
//     the active node changes.
//
// Responses on a connection are sent in the order of the requests, so a long poll delays the responses after it. A
// broker therefore uses one connection for its session (registration and heartbeats), and separate ones for the
// metadata log and for everything else.
//
// # Sessions
//
// Only the active node tracks broker sessions (active.go; the rules are in sessions.go, which is pure). A
// registration starts a session under one broker epoch, and each heartbeat renews it. The heartbeat of an unfenced
// broker does not renew the session if the broker has not applied the metadata that another broker had applied one
// session timeout ago, because the other brokers would keep waiting for it. A node that becomes active first commits
// and applies an entry of its own, and then gives every unfenced broker a full session timeout. A node that notices
// that it was paused also renews all sessions. A coordinator failover therefore fences no broker.
//
// A dead process is detected sooner than an unresponsive one. When the connection that carried a broker's last
// heartbeat is closed, the active node dials the broker's INTERNAL listener once. If the connection is refused, the
// process is gone, and the broker is fenced immediately (event broker.gone). Any other result is ignored, and without
// heartbeats the session expires after its timeout (event session.expired).
//
// A fenced broker is unfenced by a heartbeat which shows that the broker has applied its own
// registration. A broker that wants to shut down is allowed to only when it leads nothing and every
// active broker has applied the change that took away its last leadership.
//
// # Groups
//
//	group coordinator              active node                       every node, every broker
//	─────────────────              ───────────                       ────────────────────────
//	JoinGroup, SyncGroup,          rpc_groups.go
//	Heartbeat, LeaveGroup ───────► dispatch ────► consumergroup.Group
//	in an Envelope, with                            │ Propose
//	a wire.Relay                                    ▼
//	                               state.ChangeGroup ──► Raft ─────► metadata.GroupChanged
//	◄── response and offset        Committed ◄────────────┘
//
// While a node is active, it has a groupRunner for each group with waiting requests, deadlines or uncommitted changes
// (groups.go). One goroutine owns all runners and blocks only to wait for events; other goroutines commit the entries
// and report the results as events. ChangeGroup is a compare-and-set on the metadata offset of the group's newest
// metadata record. An entry holds the complete group metadata if it forms a generation, or if the incremental changes
// kept for the group would grow too large. Only package consumergroup knows the format of the records.
//
//   - The Envelope of a relayed request has a tagged field, a wire.Relay. It holds the relaying broker, its leader
//     epoch for the group's partition of __consumer_offsets, the id for a new member, and the client's host. The
//     Envelope of the response has another tagged field: the metadata offset of the newest group metadata record that
//     the response reflects. Kafka has neither tag.
//   - Responses to relayed requests are sent as soon as they are ready, not in the order of the requests, because a
//     JoinGroup may wait for minutes.
//   - Requests are accepted only from the group coordinator (the broker that leads the group's partition), in the
//     leader epoch that this node knows. Others are rejected with NOT_COORDINATOR. When the group coordinator
//     changes, the members get a full session timeout.
//   - A node that loses leadership responds to all waiting requests with NOT_CONTROLLER in the envelope. Whether such
//     a request was executed is unknown, and the broker may retry it on the next active node.
//   - A member's deadline takes effect only once this node has heard from the group coordinator after the deadline.
//     If a broker is silent for more than three heartbeat intervals, that time does not count against the members of
//     its groups. So members do not expire because their group coordinator died or because this node was paused.
//   - A node that becomes active immediately rebuilds the groups that have members, and rebuilds any other group on
//     its first request.
//
// # Guarantees
//
//   - Brokers receive only committed changes, and only in order. A success response is sent after the entry is in
//     this node's metadata log.
//   - If the outcome of a command is unknown, the response is NOT_CONTROLLER; every command is safe to retry. Most
//     commands name the epoch that they expect. Requests forwarded for clients have a sequence number instead, and
//     the state remembers their results (state.DeduplicatedRequest).
//   - A forwarded request carries the client's principal, and this node checks the client's rights, because the
//     broker's image may be stale (authorization.go).
//   - The first entry of each term records the options on which decisions depend (takeOver in raft.go). The active
//     node has applied that entry, so no decision is based on the options of an earlier start.
//   - For a linearizable read, the node first reads the data from the fsm and then commits an empty entry to prove
//     that it still leads (verifyLeadership). In the opposite order the node could lose leadership between the two
//     steps.
//   - No goroutine waits for Raft's futures, because a node that is shut down between commit and apply never resolves
//     them. Goroutines wait for the fsm or for the end of the term instead (propose.go).
//   - This package never transfers leadership, because Raft's transfer can get stuck. A new cluster uses only the
//     last step of a transfer, to hold its first election immediately (campaign.go).
//   - If a node's disk fails, only that node crashes: it closes itself and reports the failure (Config.Failed). Raft
//     would panic instead and end the user's process; see store.go.
//   - Close returns when every goroutine has ended, even while the node is paused or partitioned from the others.
//
// # Reading order
//
// Start with node.go, raft.go and campaign.go (a node's lifecycle). Continue with propose.go, fsm.go and
// metadata_log.go (the path of an entry), active.go and sessions.go, groups.go and groups_*.go, and then the APIs,
// one rpc_*.go file each. journal.go, ops.go, store.go and snapshots.go are Raft's storage on the in-memory disk.
// With Config.Database, store_bolt.go replaces the first three, identity.go checks which node owns the directory, and
// bolt_check.go checks the database for damage. log_trim.go limits the size of Raft's log in bytes.
// zookeeper_server.go and zookeeper_sessions.go serve ZooKeeper clients. Package raftnet is Raft's transport.
package coordinator
