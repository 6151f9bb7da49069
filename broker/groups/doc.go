// Package groups implements a broker's part in consumer groups.
//
// The active coordinator decides about the requests of members (coordinator/groups.go, with the
// state machines of package consumergroup), and __consumer_offsets holds the offsets that they have
// committed. The group's broker, which leads the group's partition of that topic, stands between
// the two and the members.
//
//	members ──► api_members.go ──► relay.go ──► the active coordinator
//	   │                              ▲ passes an answer on when its facts are replayed, no commit that
//	   │                              │ older facts allowed is under way, and no promise forbids it
//	   └─────► api_offset_commit.go ──► shard.go ──► package shards ──► __consumer_offsets
//
// # Rules
//
//   - The replayed facts decide whether an offset commit is accepted, while no other one is being
//     appended (shard.go). So no commit that older facts allowed is appended after somebody was told
//     of newer facts.
//   - While a shard is being loaded, its broker serves only heartbeats.
//   - Offsets that are shown as committed are also committed in the log (shard.go: committed).
//   - Offsets that are committed in a transaction pass the same fence, and count from its marker on
//     (api_txn_offset_commit.go).
//   - A member whose membership only this broker has confirmed keeps its partitions for its session
//     (promises.go), and the coordinator learns of it sooner or later (keep_alive.go). A broker that
//     may be fenced confirms nothing by itself (groups.go: mayConfirmAlone). One that an election
//     has replaced without its knowing goes on until then.
//   - Clients are told only what they know to try again after (codes.go).
//   - Offsets that are too old are deleted by tombstones, and groups that are left with neither
//     members nor offsets are deleted too (expire.go). A group that has never had members stays
//     until that check even if its last offset goes earlier (shard.go: deleteOffsets).
//
// All locks are leaves, and no goroutine is begun that the broker does not join.
//
// Start reading at groups.go, then api_members.go with relay.go, then api_offset_commit.go with
// shard.go.
package groups
