// Package shards, which tests need not import, maintains in-memory tables that are backed by the partitions of an
// internal topic. The group coordinator uses it for __consumer_offsets, and the transaction coordinator for
// __transaction_state. In Kafka this is CoordinatorRuntime.
//
// A shard is a broker's state for one partition while it leads the partition in one leader epoch.
//
//	metadata log ──► Follow ──► a shard begins: no-op record ──► high watermark ──► replay ──► loaded
//	                    │
//	                    └─────► a shard ends: waiting requests get NOT_COORDINATOR
//
//	request ──► Loaded(key) ──► Write(decide) ──► append ──► table ──► Await ──► response
//
// # Using the package
//
// A user of this package (a [Role]) provides a record type, a table type, and a [Format] that encodes records
// and applies them to the table. If a role needs more state per leadership than its table, it embeds the
// *[Shard] in a type of its own. For example:
//
//	set := shards.New(ctx, cfg, func(l *shards.Leadership) *shard {
//		return &shard{Shard: shards.NewShard(l, format)}
//	})
//	...
//	s, err := set.Loaded(ctx, id)
//	pending, err := s.Write(ctx, func(t *table) ([]record, error) { return t.decide(request) })
//	err = pending.Await(ctx)
//
// # Rules
//
//   - There is one writer at a time, from deciding what to write to the end of the append. So every
//     decision sees the effect of all earlier ones. Its records are written in the leader epoch in which
//     it was made, or not at all.
//   - A table includes records above the high watermark, which must not be exposed to clients before they
//     are committed: a writer calls [PendingWrite.Await], and a reader calls [Leadership.AwaitCommitted] with an
//     offset that the table has stored. A record at or above Replica.HighWatermark is pending, regardless of
//     how its writer's wait ended.
//   - A new leader first writes a no-op record, and loads the log when that record is committed. From then
//     on, an uncommitted write of a previous leader cannot reappear.
//   - max.message.bytes and segment.bytes can reject a record that adds state. They never reject the no-op
//     record, a tombstone or a record that Format.Finishes names, because a limit can be lowered at any time.
//   - A table becomes visible only when the whole log has been read.
//   - If clients have to wait because the replicas cannot commit, an event reports it (leadership.go: outage).
//
// The mutexes of [Shards] and of a table are leaf locks. A shard's write slot, a semaphore, is held across an
// append. The only goroutines are those that load shards, and Broker.Join waits for them.
//
// A log can take part in its clients' transactions, as __consumer_offsets does; see [Shard.WriteFor] and
// [Shard.Mark].
//
// Start reading at shards.go, then shard.go and load.go.
package shards
