// Package shards keeps tables in logs that a broker leads, as every coordinator role of a broker
// needs them: the offsets of groups in __consumer_offsets, and transactions in __transaction_state. In
// Kafka this is CoordinatorRuntime.
//
// A shard is what a broker knows of one partition while it leads the partition in one leader epoch.
//
//	metadata log ──► Follow ──► a shard begins: no-op record ──► high watermark ──► replay ──► loaded
//	                    │
//	                    └─────► a shard ends: whoever waits for it gets NOT_COORDINATOR
//
//	request ──► Loaded(key) ──► Write(decide) ──► append ──► table ──► Await ──► answer
//
// # What a role brings
//
// A type of records, a type of tables, and a [Format] that says how the first are encoded and what
// they do to the second. If a role remembers more in a leadership than its table, it embeds the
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
//   - There is one writer at a time, from the decision what to write to the end of the append. So
//     every decision sees the effect of all earlier ones. It is written in the leader epoch in which
//     it was made, or not at all.
//   - A table is ahead of the high watermark. Nobody may be told what it says before that is
//     committed: a writer calls [Pending.Await], a reader [Leadership.AwaitCommitted] with an offset
//     that the table has kept. A record at or above Replica.HighWatermark is pending, however its
//     writer's wait has ended.
//   - A new leader first writes a no-op record, and loads when that is committed. From then on
//     nothing that a deposed leader accepted can come back.
//   - max.message.bytes and segment.bytes can reject a record that adds state. They never reject the no-op
//     record, a tombstone or a record that Format.Finishes names, because a limit can be lowered at any time.
//   - A table is shown only when all of the log was read.
//   - If clients wait because replicas commit nothing, an event says so (leadership.go: outage).
//
// The lock of [Shards] and that of a table are leaves. A shard's slot is held across an append. The
// only goroutines are those that load, and Broker.Join joins them.
//
// A log may take part in its clients' transactions, as that of the offsets does: [Shard.WriteFor] and
// [Shard.Mark].
//
// Start reading at shards.go, then shard.go and load.go.
package shards
