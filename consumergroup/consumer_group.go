package consumergroup

import (
	"time"
)

// A consumerGroup runs the consumer protocol (KIP-848). A partition has one owner, so a member must revoke it in time
// before another one gets it. The group can have static and classic members.
type consumerGroup struct {
	serverGroup
	timers []rebalanceTimer // in the order of the members
}

// A rebalanceTimer holds the deadlines of a member whose assignment changes. One that is zero does not apply.
type rebalanceTimer struct {
	rebalance time.Time // to revoke partitions; for a classic member, to rejoin
	sync      time.Time // for a classic member, to ask for its assignment
}

// newConsumerGroup gives the members of s that are revoking partitions a full rebalance timeout.
func newConsumerGroup(s serverGroup) *consumerGroup {
	g := &consumerGroup{serverGroup: s, timers: make([]rebalanceTimer, len(s.Members))}
	for i := range g.Members {
		if m := &g.Members[i]; len(m.ServerSide.Revoking) > 0 && !m.isClassic() {
			g.timers[i].rebalance = g.now.Add(m.RebalanceTimeout)
		}
	}
	return g
}

func (g *consumerGroup) admit(at int, m Member, topics subscribedTopics, r MemberHeartbeat) {
	g.advanceAndTime(at, m, topics, reported(r.Owned), r.Epoch, r.Sequence)
}

// advanceAndTime is advance, and then starts or stops the member's time to revoke partitions.
func (g *consumerGroup) advanceAndTime(at int, m Member, topics subscribedTopics, owned reportedPartitions, knownEpoch int32, sequence int64) int {
	if at < 0 {
		g.timers = append(g.timers, rebalanceTimer{})
	}
	at, wasRevoking := g.advance(at, m, topics, owned, knownEpoch, sequence)
	switch t := &g.timers[at]; {
	case len(g.Members[at].ServerSide.Revoking) == 0 || m.isClassic():
		*t = rebalanceTimer{}
	case t.rebalance.IsZero() || !owned.mayOwnAny(wasRevoking): // The revocation is a new one.
		*t = rebalanceTimer{rebalance: g.now.Add(m.RebalanceTimeout)}
	}
	return at
}

// leaveForNow also stops the member's time to revoke, because it has given up all partitions.
func (g *consumerGroup) leaveForNow(at int) {
	g.serverGroup.leaveForNow(at)
	g.timers[at].rebalance = time.Time{}
}

// remove makes the group a classic group if only classic members are left.
func (g *consumerGroup) remove(why Reason, ids ...string) {
	g.timers = withoutMembers(g.timers, g.Members, ids)
	g.dropMembers(why, ids)
	if g.mayDowngrade() {
		classic, _ := g.downgrade()
		classic.prepareRebalance(why, ids[0])
		return
	}
	g.raiseEpochAfterRemoval(why, ids[0])
}

func (g *consumerGroup) nextDeadline() time.Time {
	first := g.firstSessionEnd()
	for i := range g.timers {
		first = earlier(first, earlier(g.timers[i].rebalance, g.timers[i].sync))
	}
	return first
}

func (g *consumerGroup) expireAt(due time.Time) {
	for i, t := range g.timers {
		m, why := &g.Members[i], ReasonSessionTimeout
		switch {
		case g.sessions[i].deadline.Equal(due):
		case t.sync.Equal(due):
			why = ReasonNoSyncGroup
		case !t.rebalance.Equal(due):
			continue
		case m.isClassic():
			why = ReasonRebalanceTimeout
		default:
			why = ReasonNotRevoked
		}
		g.remove(why, m.ID)
		return
	}
}
