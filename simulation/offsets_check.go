package simulation

import (
	"maps"
	"math"
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// checkOffsets checks the committed offsets of groups. It models the offset of each group and partition as a
// register, which commits write and fetches read. Three things order the writes:
//
//   - time: a commit whose only response came before another commit was sent precedes that commit;
//   - generations: a commit of a generation takes effect before any member knows of a newer
//     generation, whether the commit was acknowledged or not;
//   - admin commits, which are accepted only while the group has no member: all commits of
//     generations that were known earlier precede the admin's commit.
//
// In a consumer group, the next owner of the partition takes the place of the next generation (consumer_groups.go).
//
// If each of two writes that took effect must precede the other, one of them came too late.
// A fetch must not return a commit that was rejected, nor one that another commit had
// replaced by then.
func (ch *checker) checkOffsets(g groupHistory) {
	registers := map[groupPartition]*register{}
	of := func(c groupPartition) *register {
		if registers[c] == nil {
			registers[c] = &register{groupPartition: c, groups: g, j: ch, byNote: map[string]*write{}}
		}
		return registers[c]
	}
	for _, c := range g.commits {
		ch.tally.Commits++
		if c.Outcome == Refused {
			ch.tally.Refused++
		}
		of(groupPartition{c.Group, c.Place}).add(c)
	}
	for _, s := range g.shown {
		r := of(groupPartition{s.Group, s.Place})
		r.shown = append(r.shown, s)
	}
	for _, c := range slices.SortedFunc(maps.Keys(registers), compareGroupPartitions) {
		registers[c].check()
	}
}

// A register holds the commits and fetches of one group for one partition.
type register struct {
	groupPartition
	groups groupHistory
	j      *checker
	writes []*write
	byNote map[string]*write
	shown  []FetchedOffset
	owners []owner // only in a group that has epochs
}

// An owner is a tenure, and the time at which its member knew that it had the partition.
type owner struct {
	tenure
	knownAt int
}

// A write is a commit and the time by which it had certainly taken effect. That time is
// the constant never if no client saw an effect.
type write struct {
	*Commit
	by     int
	tenure tenure
}

const never = math.MaxInt

func (r *register) add(c *Commit) {
	w := &write{c, never, r.tenureOf(memberEpoch{c.Member, c.Generation}, r.groups.acknowledgedAt[c])}
	if c.Outcome == Acked {
		w.by = c.Ended
	}
	r.writes = append(r.writes, w)
	r.byNote[c.Note] = w
}

func (r *register) check() {
	for _, o := range r.groups.knownOwners[r.groupPartition] {
		if r.hasEpochs() {
			r.owners = append(r.owners, owner{r.tenureOf(o.memberEpoch, o.at), o.at.clock})
		}
	}
	for _, s := range r.shown {
		if w := r.fetchedWrite(s); w != nil {
			w.by = min(w.by, s.Ended)
		}
	}
	var effective []*write
	for _, w := range r.writes {
		if w.by != never {
			w.by = min(w.by, r.deadline(w))
			effective = append(effective, w)
		}
	}
	for i, a := range effective {
		r.checkAllowed(a)
		for _, b := range effective[:i] {
			r.j.require(!r.before(a, b) || !r.before(b, a), "late commit", "%s of %s: %q (member %s, generation %d, offset %d) and %q (member %s, generation %d, offset %d) both took effect, but each had to precede the other",
				r.partition, r.group, a.Note, a.Member, a.Generation, a.Offset, b.Note, b.Member, b.Generation, b.Offset)
		}
	}
	for _, s := range r.shown {
		r.checkFresh(s, effective)
	}
}

// fetchedWrite returns the commit that a fetch returned, and checks that it exists and was not rejected.
func (r *register) fetchedWrite(s FetchedOffset) *write {
	if s.Offset < 0 {
		return nil
	}
	w := r.byNote[s.Note]
	r.j.require(w != nil && w.Offset == s.Offset && w.Began < s.Ended, "phantom commit", "%v of %s was fetched as %d with the metadata %q by %s, but no client had committed that", r.partition, r.group, s.Offset, s.Note, s.Reader)
	if w != nil {
		r.j.require(w.Outcome != Refused, "rejected commit", "%v of %s was fetched as %d by %s: that is %q of member %s in generation %d, which was rejected",
			r.partition, r.group, s.Offset, s.Reader, w.Note, w.Member, w.Generation)
	}
	return w
}

// deadline returns the time after which commit c can no longer take effect: when a newer
// generation was known, or its static member had been replaced.
func (r *register) deadline(c *write) int {
	end := never
	for generation, at := range r.groups.generationKnownAt[r.group] {
		if c.Generation >= 0 && generation > c.Generation && !r.hasEpochs() {
			end = min(end, at)
		}
	}
	for _, owner := range r.owners {
		if r.ownedEarlier(c.tenure, owner.tenure) {
			end = min(end, owner.knownAt)
		}
	}
	if at, met := r.groups.memberSeenAt[r.groups.metadata.replacedBy(c.Group, c.Member)]; met {
		end = min(end, at)
	}
	return end
}

// checkAllowed checks that the sender of a commit was a member at that time, and not too late.
func (r *register) checkAllowed(w *write) {
	r.j.require(w.Began < r.deadline(w), "late commit", "%v of %s: %q was sent by member %s in generation %d after that was known to have ended, and took effect", r.partition, r.group, w.Note, w.Member, w.Generation)
	if w.Member != "" {
		r.j.require(r.groups.metadata.wasMember(w.Group, w.Member, w.Generation), "commit of a non-member", "%v of %s: %q was accepted from %s, which was not a member of generation %d", r.partition, r.group, w.Note, w.Member, w.Generation)
	}
}

// before reports whether a certainly had its effect before b.
func (r *register) before(a, b *write) bool {
	switch {
	case a.Lone && a.Outcome != Unknown && a.Ended < b.Began:
		return true
	case r.hasEpochs():
		return r.ownedEarlier(a.tenure, b.tenure)
	case a.Generation >= 0 && b.Generation >= 0:
		return a.Generation < b.Generation
	case a.Generation >= 0 && b.Generation < 0: // the group had no member when b was sent
		at, known := r.groups.generationKnownAt[r.group][a.Generation]
		return known && at < b.Began
	}
	return false
}

// checkFresh checks that a fetch returned no commit that had been replaced before the fetch was sent.
func (r *register) checkFresh(s FetchedOffset, effective []*write) {
	shown := r.fetchedWrite(s)
	for _, w := range effective {
		if w == shown || w.by >= s.Began || s.Offset >= 0 && shown == nil {
			continue
		}
		what, lost := "nothing", shown == nil
		if shown != nil {
			what, lost = shown.Note, r.before(shown, w)
		}
		r.j.require(!lost, "lost commit", "%v of %s: %s fetched %q at %d, although %q (member %s, generation %d) had committed %d",
			r.partition, r.group, s.Reader, what, s.Offset, w.Note, w.Member, w.Generation, w.Offset)
	}
}

// checkDelivered checks that each record below a committed offset had
// been delivered to a member before the commit was sent; history.Group also accepts a later delivery. ends are the end
// offsets of the partitions.
func (ch *checker) checkDelivered(g groupHistory, ends map[metadata.TopicPartition]int64) {
	latest := map[groupPartition][]int{} // by offset: when the last of all records up to it was delivered
	for c, offsets := range g.deliveredAt {
		at, last := make([]int, ends[c.partition]), 0
		for o := range at {
			if when, ok := offsets[int64(o)]; ok {
				last = max(last, when)
			} else {
				last = never
			}
			at[o] = last
		}
		latest[c] = at
	}
	for _, c := range g.commits {
		at := latest[groupPartition{c.Group, c.Place}]
		if c.Outcome != Acked || c.Offset == 0 {
			continue
		}
		ch.require(c.Offset <= ends[c.Place], "beyond the end", "%v of %s is committed at %d, but its log ends at %d", c.Place, c.Group, c.Offset, ends[c.Place])
		if c.Offset <= ends[c.Place] {
			ch.require(at != nil && at[c.Offset-1] < c.Began, "not delivered", "%v of %s is committed at %d by %q, before all records below were delivered to a member", c.Place, c.Group, c.Offset, c.Note)
		}
	}
}

// endOffsets returns the end offsets of the partitions, as far as any reader read them.
func (ch *checker) endOffsets() map[metadata.TopicPartition]int64 {
	ends := map[metadata.TopicPartition]int64{}
	for at, log := range ch.logs {
		for o := range log {
			ends[at] = max(ends[at], o+1)
		}
	}
	return ends
}
