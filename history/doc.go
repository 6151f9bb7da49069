// Package history records what clients were told, what they did and what they believed, and checks
// whether all of that is possible. It knows no client and no cluster: programs report to it
// themselves. [Records] is for producers, transactions and readers, [Group] for members of groups.
//
// # Records
//
// What a program is about to do is reported before it (Sending, Committing), and what it was told
// after it (Acked, Committed, Aborted, Read). What got no answer is not reported, and may have
// happened or not. With franz-go, and keys that tell records apart:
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
// [Records.Broken] names what is lost, doubled or reordered, dirty reads, half transactions, and
// inputs that were skipped or repeated; see [ErrLost] and its neighbours. [Records.Count] gives the
// figures. A million reports are judged in a second or two. In tests, brokertest's C.Records returns
// a history that is judged when the test is over.
//
// # Groups
//
// The members of a [Group] report to it themselves, each through its [Member], what happens to
// them: a partition is assigned, a record delivered, a commit acknowledged, a partition revoked.
// Nothing is judged while they do. [Group.Broken] judges, and names each promise that was not kept:
//
//   - In one generation a partition is given to one member.
//   - No two live members believe at the same time that they own a partition. A belief
//     ends when the member is told so (revoked, lost), when the member ends, or when its
//     session does: a member that was cut off may still believe that it owns the
//     partition, since it can do no harm.
//   - A member that is given a partition begins no earlier than where the group had come to.
//   - A committed offset goes back only if the partition's owner or a reset moves it.
//   - Every record below a committed offset was delivered to some member.
//
// A commit that was sent twice is the one thing that they cannot tell. If the network keeps the first
// copy until a later commit has been acknowledged, the group is set back when it arrives. Kafka allows
// that, but here it counts as a forgotten commit. Only faults that hold or delay requests do this.
//
// With franz-go it takes three callbacks and three calls:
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
// In tests, brokertest's C.History returns the history of a group. The cluster tells it which
// sessions have ended, and it is judged when the test is over.
//
// Start reading at records.go or group.go (what is reported). What must hold is in the files whose
// names end in "judge".
package history
