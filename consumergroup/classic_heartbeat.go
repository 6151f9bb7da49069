package consumergroup

import (
	"fmt"

	"github.com/brokersim/brokersim/metadata"
)

// heartbeat renews a session, and tells the member to rejoin if its generation is over.
func (g *classicGroup) heartbeat(r Heartbeat) error {
	if err := checkMember(g, r.MemberID, r.Instance); err != nil {
		return err
	}
	if r.Generation != g.generation {
		return illegalGeneration(r.MemberID, r.Generation, g.generation)
	}
	m := g.byID[r.MemberID]
	// A late report must not shorten a session that a newer heartbeat or commit has renewed.
	if deadline := g.now.Add(m.SessionTimeout - r.Age); r.Age == 0 || deadline.After(m.deadline) {
		m.deadline = deadline
	}
	if g.state == PreparingRebalance {
		return fmt.Errorf("generation %d is over: %w", g.generation, metadata.ErrRebalanceInProgress)
	}
	return nil
}

// renewAfterCommit renews the session of a member that has committed offsets.
func (g *classicGroup) renewAfterCommit(r ImplicitHeartbeat) {
	if checkMember(g, r.MemberID, r.Instance) == nil {
		g.renew(g.byID[r.MemberID])
	}
}
