// Package groups, which tests need not import, implements the group coordinator: the broker that leads a group's
// partition of __consumer_offsets and serves the group's clients.
//
// Unlike in Kafka, the group coordinator does not decide membership. The active coordinator (Kafka's
// controller) does, in coordinator/groups.go with the state machines of package consumergroup, and writes
// the result to the metadata log as group metadata (consumergroup.Metadata). The group coordinator relays
// the members' requests to it, and stores committed offsets in __consumer_offsets.
//
//	members ──► api_members.go ──► relay.go ──► the active coordinator
//	   │                              ▲ returns a response once its group metadata is replayed, no commit accepted
//	   │                              │ under older metadata is in flight, and no member lease forbids it
//	   └─────► api_offset_commit.go ──► shard.go ──► package shards ──► __consumer_offsets
//
// A shard is this broker's state for one partition of __consumer_offsets in one leader epoch. A member lease is the
// guarantee that a member keeps its partitions for one session after this broker accepted its heartbeat or commit
// without asking the active coordinator.
//
// # Rules
//
//   - An offset commit is validated against the replayed group metadata while no other commit is being
//     appended (shard.go). So a commit that was accepted under older metadata is never appended after a
//     member has learned of newer metadata.
//   - While a shard is loading, its broker serves only heartbeats.
//   - Offsets that are reported as committed are also committed in the log (shard.go: awaitCommittedOffsets).
//   - Transactional offset commits are validated in the same way, and take effect with the commit marker
//     (api_txn_offset_commit.go).
//   - If only this broker has confirmed a membership, the member keeps its partitions for its session
//     (leases.go), and the active coordinator is notified later (keep_alive.go). A broker that may have been
//     fenced confirms nothing by itself (groups.go: mayConfirmAlone). A broker that has been replaced by an
//     election and does not know it keeps confirming until then.
//   - With Strict, a request that would make Kafka write fails while the partition is below min ISR (min_isr.go).
//   - Transient failures are reported only with error codes that clients retry (codes.go).
//   - Expired offsets are deleted with tombstones, and groups that are left with neither members nor
//     offsets are deleted too (expire.go). A group that has never had members exists until that periodic
//     check, even if its last offset is deleted earlier (shard.go: deleteOffsets).
//
// Apart from leaf locks, no lock is held while another is acquired, and the broker waits for every goroutine that is started here.
//
// The members of consumer groups (KIP-848) and share groups take the same path through api_member_heartbeat.go.
//
// Start reading at groups.go, then api_members.go with relay.go, then api_offset_commit.go with
// shard.go.
package groups
