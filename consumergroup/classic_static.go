package consumergroup

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// joinStatic processes the Join of a static member's process that has no member id yet: it is a new
// member, or the next process of a current one (KIP-345).
func (g *classicGroup) joinStatic(r Join) {
	old := g.byID[g.instance(r.Instance)]
	if old == nil || !guard.OneInstance.Holds() {
		g.add(r, r.NewMemberID)
		return
	}
	if madeBefore(r.NewMemberID, old.ID) && guard.OneMember.Holds() {
		// The request is stale: the process that sent it has been replaced, and may already have
		// received a response to an earlier attempt.
		g.respond(r.Token, fencedInstanceError(old, r.NewMemberID), JoinReply{})
		return
	}
	leader := g.leader
	m := g.replace(old, r)
	if g.state != Stable || g.chooseProtocol() != g.protocol {
		// A rebalance is also needed in CompletingRebalance, because the group leader may be assigning
		// partitions to the old member id right now.
		g.rebalance(ReasonStaticRestart, m.ID)
		return
	}
	reply := g.returningReply(m, r.SkipsAssignment)
	if !r.SkipsAssignment {
		reply.Leader = leader // Report the old id, so that a returning leader does not compute an assignment.
	}
	m.join = 0
	g.respond(r.Token, nil, reply)
}

// replace substitutes a new process of a static member for the old one. The old process is fenced,
// and its waiting requests fail.
func (g *classicGroup) replace(old *member, r Join) *member {
	m := &member{Member: old.Member, committed: old.committed, unsynced: old.unsynced}
	m.ID, m.ClientID, m.ClientHost = r.NewMemberID, r.ClientID, r.ClientHost
	g.members[slices.Index(g.members, old)] = m
	delete(g.byID, old.ID)
	g.byID[m.ID] = m
	if g.leader == old.ID {
		g.leader = m.ID
	}
	g.update(m, r)
	g.renew(m)
	if m.committed {
		g.record(StaticMemberReplaced{Old: old.ID, New: m.Member})
	}
	g.failMemberRequests(old, fencedInstanceError(m, old.ID))
	return m
}

// fencedInstanceError returns the error for a process of a static member that has been replaced by another.
func fencedInstanceError(by *member, id string) error {
	return fmt.Errorf("instance %q is %q now, not %q: %w", by.Instance, by.ID, id, metadata.ErrFencedInstanceID)
}

// returningReply returns the response for a static member that comes back while the group is Stable:
// nothing changes for any member. If it is the group leader, it gets the list of all members, to
// watch their topics, and is told not to assign (KIP-814).
func (g *classicGroup) returningReply(m *member, skips bool) JoinReply {
	r := g.joinReply(m, skips)
	r.SkipAssignment = skips && g.leader == m.ID
	return r
}
