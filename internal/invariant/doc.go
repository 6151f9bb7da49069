// Package invariant defines what must hold of a cluster at any moment, whatever has been done to
// it. It checks plain values, collected by an observer that can see everything.
//
// The package knows no nodes, goroutines or clocks. A [View] is what was seen of one partition:
// what the coordinator decided, and what each running replica held. [Check] returns every rule
// that a View breaks; [CheckGroup] does the same for a [Group] of consumers. A [History]
// remembers what no single look can show: which broker was elected in which epoch, and which
// generations were formed.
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
//   - a transaction that is open in a log is known, with that partition, to its id's broker ([CheckOpen])
//   - records end as their id's broker has decided, so no partition has a commit where another one has
//     an abort ([Decisions])
//
// # What makes a look fair
//
// Replicas are looked at one after another while the cluster runs. All rules are such that they
// hold regardless of when each replica is looked at: a log never changes below its high
// watermark, and the log ends of in-sync replicas reach an offset before the high watermark does.
// A replica that has to truncate after an unclean election may hold a high watermark that was
// given up. The View of such a partition says so (View.Unclean), and the rules that compare
// replicas then only apply to the ISR. Such an election may also lose a marker or a decision, so the
// last two rules of transactions do not hold after it.
//
// Start reading at view.go, group.go and transactions.go.
package invariant
