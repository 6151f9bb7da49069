package consumergroup

import (
	"errors"
	"slices"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// A member is what the coordinator knows about a member, or about one that
// joins the next generation.
type member struct {
	Member
	committed bool      // it is in the committed group metadata
	isNew     bool      // it has not been in a generation yet, so its waiting Join can time out
	unsynced  bool      // it has not sent a Sync in this generation
	deadline  time.Time // when its session times out, unless it is renewed

	join Token // its Join that waits for the next generation; 0 if none
	sync Token // its Sync that waits for the assignment; 0 if none
}

// A pendingMember was given a member id and has to join with it (KIP-394).
type pendingMember struct {
	id       string
	deadline time.Time
}

func (m *member) rejoined() bool { return m.join != 0 }

// deadlineApplies reports whether the member's deadline applies. A member that waits for a response need not send
// heartbeats. A new member is the exception, because nothing else shows whether it is still there.
func (m *member) deadlineApplies() bool { return m.isNew || m.join == 0 && m.sync == 0 }

// renew restarts a member's session timeout.
func (g *classicGroup) renew(m *member) { m.deadline = g.now.Add(m.SessionTimeout) }

// insert adds a member after the others. The first new member of an empty group becomes its leader.
func (g *classicGroup) insert(m *member) {
	if len(g.members) == 0 && m.isNew {
		g.leader = m.ID
	}
	g.members = append(g.members, m)
	g.byID[m.ID] = m
	g.dropPending(m.ID)
}

// remove removes members and fails their waiting requests. If the group leader is among
// them, the oldest of the remaining members becomes the leader. Members that are in the
// committed metadata are recorded as removed.
func (g *classicGroup) remove(why Reason, gone ...*member) {
	var committed []string
	for _, m := range gone {
		g.failMemberRequests(m, metadata.ErrUnknownMemberID)
		delete(g.byID, m.ID)
		if m.committed {
			committed = append(committed, m.ID)
		}
	}
	g.members = slices.DeleteFunc(g.members, func(m *member) bool { return g.byID[m.ID] != m })
	if g.byID[g.leader] == nil {
		g.leader = ""
		if len(g.members) > 0 {
			g.leader = g.members[0].ID
		}
	}
	if committed != nil {
		g.record(MembersRemoved{Members: committed, Leader: g.leader, Why: why})
	}
}

// failMemberRequests responds to a member's waiting requests with err.
func (g *classicGroup) failMemberRequests(m *member, err error) {
	if m.join != 0 {
		var reply JoinReply
		if errors.Is(err, metadata.ErrFencedInstanceID) { // As in Kafka, a member that was removed gets no id.
			reply.MemberID = m.ID
		}
		g.respond(m.join, err, reply)
		m.join = 0
	}
	if m.sync != 0 {
		g.respond(m.sync, err, nil)
		m.sync = 0
	}
}

func (g *classicGroup) dropPending(id string) {
	g.pending = slices.DeleteFunc(g.pending, func(p pendingMember) bool { return p.id == id })
}

func (g *classicGroup) isPending(id string) bool {
	return slices.ContainsFunc(g.pending, func(p pendingMember) bool { return p.id == id })
}

// rebalanceTimeout returns how long the slowest member may take to rejoin.
func (g *classicGroup) rebalanceTimeout() (longest time.Duration) {
	for _, m := range g.members {
		longest = max(longest, m.RebalanceTimeout)
	}
	return longest
}

func (g *classicGroup) waitingJoins() (n int) {
	for _, m := range g.members {
		if m.rejoined() {
			n++
		}
	}
	return n
}
