// Package invariant defines what must hold of a cluster at any moment, whatever has been done to
// it. It checks plain values, collected by an observer that can see everything.
//
// The package has no nodes, goroutines or clocks. A [View] is an observation of one partition: the metadata from
// the coordinator (Kafka's controller), and the contents of each running replica. [Check] returns every rule that a
// View violates; [CheckGroup] does the same for a consumer [Group]. A [History] remembers what a single observation
// cannot show: which broker was elected in which epoch, and which generations were formed.
//
// # The rules
//
// For the coordinator's decisions:
//
//   - the leader, the ISR and the ELR are assigned replicas, none twice
//   - the leader is in the ISR; ISR and ELR have no member in common
//   - no fenced broker is in the ISR or leads
//   - with an ISR of at least min.insync.replicas the ELR is empty
//   - there is one leader per epoch
//
// For what the replicas hold:
//
//   - log start ≤ high watermark ≤ log end
//   - the leader's high watermark is not above the smallest log end of its maximal ISR
//   - offsets are dense and rising, epochs do not fall, and none is above the
//     newest that was decided
//   - any two logs agree, byte for byte, below both of their high watermarks
//   - the log of every member of ISR and ELR that is in the current leader epoch reaches the
//     leader's high watermark
//
// For groups:
//
//   - no member and no instance is there twice; the group leader is a member; an
//     Empty group has no members
//   - a partition has at most one owner, and exactly one where the members share all partitions
//   - generations only rise
//   - nothing is committed beyond a high watermark
//
// For transactions:
//
//   - no last stable offset is above its high watermark
//   - a transaction that is open in a log is known, with that partition, to its transaction coordinator
//     ([CheckOpen])
//   - markers match the transaction coordinator's decision, so no partition has a commit where another one has an
//     abort ([Decisions])
//
// # Observing a running cluster
//
// Replicas are read one after another while the cluster runs. The rules hold regardless of when each replica is
// read, because a log never changes below its high watermark, and the log ends of in-sync replicas reach an offset
// before the high watermark does. After an unclean election, a replica that has yet to truncate may have a high
// watermark that covers lost records. View.Unclean marks such a partition, and the rules that compare replicas then
// apply only to the ISR. Such an election may also lose a marker or a decision, so the last two transaction rules
// do not hold after it.
//
// Start reading at view.go, group.go and transactions.go.
package invariant
