package simulation

// This file orders the owners of a partition in a consumer group. Their epochs do that, but epochs start again when a
// group changes its type while it is empty, and a member may return with the same id. So each commit and each ownership
// gets the restart to which its epoch belongs, or a range of restarts where the history leaves that open.

import "time"

// A moment is a point on the history's clock, and in virtual time. The history may record an event only after a client
// has reacted to it, but then both have the same virtual time.
type moment struct {
	clock int
	time  time.Time
}

func (h *History) now() moment { return moment{h.clock, time.Now()} }

// A join says when a member joined a group, and after how many restarts.
type join struct {
	at       moment
	restarts int
}

func (gm *groupMetadata) join(member string, at moment) {
	gm.current[member], gm.joins[member] = true, append(gm.joins[member], join{at, gm.restarts})
}

type groupMember struct{ group, member string }

// memberEpochs holds what a member knew of its epochs, in times on the history's clock.
type memberEpochs struct {
	assignedAt int           // when it last learned that it had partitions
	notBefore  map[int32]int // by epoch: the member got it in the membership that it had at this time, or in a later one
}

// noteEpoch records that a member uses an epoch. assigned says that the member has just got it, with partitions. An
// epoch that first appears in a commit belongs at least to the membership in which the member last got partitions.
func (g *groupHistory) noteEpoch(group string, who memberEpoch, now int, assigned bool) {
	if g.epochs == nil {
		g.epochs = map[groupMember]*memberEpochs{}
	}
	m := g.epochs[groupMember{group, who.member}]
	if m == nil {
		m = &memberEpochs{notBefore: map[int32]int{}}
		g.epochs[groupMember{group, who.member}] = m
	}
	if assigned {
		m.assignedAt = now
	}
	if _, known := m.notBefore[who.epoch]; !known {
		m.notBefore[who.epoch] = m.assignedAt
	}
}

// A tenure is a member's epoch, and the first and the last restart to which it may belong.
type tenure struct {
	memberEpoch
	first, last int
}

// tenureOf returns the tenure for an epoch that a member has used no later than until. A zero until means at any time.
func (r *register) tenureOf(who memberEpoch, until moment) tenure {
	t := tenure{memberEpoch: who}
	if !r.hasEpochs() {
		return t
	}
	notBefore := r.groups.epochs[groupMember{r.group, who.member}].notBefore[who.epoch]
	for i, j := range r.groups.metadata[r.group].joins[who.member] {
		if i == 0 || j.at.clock < notBefore {
			t.first = j.restarts
		}
		if i == 0 || until.clock == 0 || j.at.clock < until.clock || j.at.time.Equal(until.time) {
			t.last = j.restarts
		}
	}
	return t
}

// ownedEarlier reports whether member a certainly had the partition before another member b did.
func (r *register) ownedEarlier(a, b tenure) bool {
	return !r.groups.metadata[r.group].gaps && a.member != b.member && a.epoch >= 0 && b.epoch >= 0 &&
		(a.last < b.first || a.last == b.first && a.epoch < b.epoch)
}
