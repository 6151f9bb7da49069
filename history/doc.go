// Package history records what clients did and what responses they got, and checks that this is consistent with
// Kafka's guarantees. It depends on no client library and no cluster: programs report to it themselves. [Records]
// is for producers, transactions and readers, and [Group] is for members of consumer groups.
//
// # Records
//
// Report an action before it starts (Sending, Committing), and its result after the response (Acked, Committed,
// Aborted, Read). Report no result for a request without a response; it may or may not have taken effect. With
// franz-go, and keys that identify records:
//
//	var h history.Records
//	pricer := h.Producer("pricer")
//
//	tx := pricer.Begin()
//	tx.Consumed("pricing", in.Topic, in.Partition, in.Offset)
//	s := tx.Sending(out.Topic, string(out.Key)) // without a transaction: pricer.Sending
//	if session.ProduceSync(ctx, out).FirstErr() == nil {
//		s.Acked(out.Partition, out.Offset)
//	}
//	tx.Committing()
//	if committed, _ := session.End(ctx, kgo.TryCommit); committed {
//		tx.Committed()
//	}
//
//	audit := h.Reader("audit")
//	... audit.Read(r.Topic, r.Partition, r.Offset, string(r.Key)) for each record, and at the end
//	audit.Finished("priced")
//
// [Records.Broken] returns errors for lost, duplicated or reordered records, dirty reads, partly committed
// transactions, and inputs that were skipped or repeated; see [ErrLost] and the errors declared with it.
// An error about a record at a known position is a [*RecordError]. [Records.Count] returns the totals. In tests,
// brokertest's C.Records returns a history that is checked when the test ends.
//
// # Processed records
//
// A program reports each record when its work for the record is done. With any client library, this one call is enough:
//
//	c.History("billing").Processed(r.Topic, r.Partition, r.Offset)
//
// The history of brokertest's C.History takes the logs, the commits and the crashes from the cluster. After the first
// report, or after [Group.MustProcess], [Group.Broken] returns an [ErrUnprocessed] for the records of the group's topics
// that were never processed:
//
//   - At any time, for those below the group's committed offset. The error names the commit that passed them, and the
//     crash of the client that made it.
//   - When the test ends, also for those at and beyond that offset, unless the test has called [Group.AllowBacklog] or
//     has already failed.
//
// The group need not process markers, records of aborted or open transactions, records that are no longer in the log,
// the compacted part of a log, and records before its start or skipped by a reset. It may process a record more than
// once; see [Group.CountProcessed] and [Group.ForbidReprocessing]. docs/testing.md has the details.
//
// A Group without a cluster knows only the commits that its members report. It assumes that every offset holds a record.
//
// # Groups
//
// Each member of a [Group] reports through its [Member] when a partition is assigned or revoked, a record is
// delivered, or a commit is acknowledged. Nothing is checked at that time. [Group.Broken] checks the following
// guarantees and returns an error for each violation:
//
//   - In one generation a partition is given to one member.
//   - No two live members believe at the same time that they own a partition. Ownership ends when the member is
//     notified (revoked, lost), when the member exits, or when its session expires. A member that was cut off may
//     still believe that it owns the partition, since it can do no harm.
//   - A member that is assigned a partition starts no earlier than the group's committed offset.
//   - A committed offset goes back only if the partition's owner or a reset moves it.
//   - Every record below a committed offset was delivered to some member.
//
// Members cannot report that a commit was sent twice. If the network delays the first copy until a later commit has
// been acknowledged, the group's offset goes back when that copy arrives. Kafka allows this, but the checker
// reports it as a lost commit. Only faults that hold or delay requests cause it.
//
// With franz-go and brokertest, the option franz.ReportGroup makes all reports. Only a client's own callbacks show how
// long it believes that it owns a partition, so the second guarantee needs reports like these:
//
//	var billing history.Group
//	m := billing.Join("worker 1")
//	kgo.OnPartitionsAssigned(func(_ context.Context, cl *kgo.Client, p map[string][]int32) {
//		id, generation := cl.GroupMetadata()
//		m.Assigned(id, generation, p)
//	})
//	kgo.OnPartitionsRevoked(func(_ context.Context, _ *kgo.Client, p map[string][]int32) {
//		m.Revoked(p) // and the same for OnPartitionsLost
//	})
//	... m.Delivered(r.Topic, r.Partition, r.Offset) for each record that a poll returned
//	... began := m.Committing() before a commit, and when that was acknowledged
//	... m.Committed(began, topic, partition, offset) for each partition of it
//
// In tests, brokertest's C.History returns the history of a group. brokertest adds the sessions that have ended,
// and checks the history when the test ends.
//
// Start reading at records.go, group.go or processed.go, which record the reports. The checks are in the files
// *_checker.go.
package history
