package consumergroup

import (
	"fmt"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// sync processes a Sync. During a rebalance the Sync waits for that of the group leader, which ends the rebalance.
func (g *classicGroup) sync(r Sync) {
	if err := g.maySync(r); err != nil {
		g.respond(r.Token, err, nil)
		return
	}
	m := g.byID[r.MemberID]
	m.unsynced = false
	if m.sync != 0 {
		g.failSync(m) // The new Sync replaces the one that waits.
	}
	if g.state == CompletingRebalance {
		m.sync = r.Token
		if g.leader == m.ID {
			g.assign(r.Assignments)
		}
	} else {
		g.renew(m)
		g.respond(r.Token, nil, g.syncReply(m))
	}
	if !g.awaitsSync() {
		g.syncDeadline = time.Time{}
	}
}

// maySync checks a Sync, in Kafka's order.
func (g *classicGroup) maySync(r Sync) error {
	if !g.exists || g.state == Empty {
		return fmt.Errorf("%q, but the group has no members: %w", r.MemberID, metadata.ErrUnknownMemberID)
	}
	if err := checkMember(g, r.MemberID, r.Instance); err != nil {
		return err
	}
	switch {
	case r.Generation != g.generation:
		return illegalGeneration(r.MemberID, r.Generation, g.generation)
	case r.ProtocolType != "" && r.ProtocolType != g.protocolType, r.Protocol != "" && r.Protocol != g.protocol:
		return fmt.Errorf("%s/%s, the generation has %s/%s: %w",
			r.ProtocolType, r.Protocol, g.protocolType, g.protocol, metadata.ErrInconsistentGroupProtocol)
	case g.state == PreparingRebalance:
		return fmt.Errorf("generation %d is over: %w", g.generation, metadata.ErrRebalanceInProgress)
	case g.state == CompletingRebalance && r.MemberID == g.leader:
		return g.checkAssignments(r.Assignments)
	}
	return nil
}

// assign applies the group leader's assignment. Members that it left out get nothing; ids that are
// not members are ignored.
func (g *classicGroup) assign(assignments []Assignment) {
	given := make(map[string]string, len(assignments))
	for _, a := range assignments {
		given[a.Member] = a.Bytes
	}
	stored := AssignmentStored{make([]Assignment, 0, len(g.members))}
	for _, m := range g.members {
		m.Assignment = given[m.ID]
		stored.Assignments = append(stored.Assignments, Assignment{m.ID, m.Assignment})
	}
	g.state = Stable
	g.record(stored)
	for _, m := range g.members {
		if m.sync != 0 {
			g.renew(m)
			g.respond(m.sync, nil, g.syncReply(m))
			m.sync = 0
		}
	}
}

func (g *classicGroup) syncReply(m *member) SyncReply {
	return SyncReply{g.protocolType, g.protocol, m.Assignment}
}

func (g *classicGroup) awaitsSync() bool {
	for _, m := range g.members {
		if m.unsynced {
			return true
		}
	}
	return false
}
