package consumergroup

import (
	"math"
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// rebalance begins a rebalance, or checks whether the current one can end.
func (g *classicGroup) rebalance(why Reason, who string) {
	if g.state == PreparingRebalance {
		g.completeIfJoined()
		return
	}
	g.prepareRebalance(why, who)
}

// prepareRebalance ends the generation: all members have to join. The first members of an empty
// group get group.initial.rebalance.delay.ms to gather.
func (g *classicGroup) prepareRebalance(why Reason, who string) {
	g.initial = g.state == Empty
	g.state, g.syncDeadline = PreparingRebalance, time.Time{}
	g.record(RebalanceStarted{g.protocolType, why, who})
	for _, m := range g.members {
		m.unsynced = false
		if m.sync != 0 {
			g.renew(m)
			g.failSync(m)
		}
	}
	if !g.initial {
		g.completeOrWait()
		return
	}
	g.joinedDuringDelay = false
	g.delay = g.config.InitialDelay
	g.delayLeft = max(g.rebalanceTimeout()-g.delay, 0)
	g.joinDeadline = g.now.Add(g.delay)
}

func (g *classicGroup) failSync(m *member) {
	g.respond(m.sync, metadata.ErrRebalanceInProgress, nil)
	m.sync = 0
}

// completeOrWait forms the generation if all members have joined. Otherwise they get the rebalance
// timeout of the slowest one.
func (g *classicGroup) completeOrWait() {
	if g.allJoined() {
		g.complete()
		return
	}
	g.joinDeadline = g.now.Add(g.rebalanceTimeout())
}

// completeIfJoined forms the generation if all members have joined. During the initial delay it does
// nothing, because only the deadline ends that wait.
func (g *classicGroup) completeIfJoined() {
	if g.state == PreparingRebalance && !g.initial && g.allJoined() {
		g.complete()
	}
}

// allJoined reports whether the join phase can end. It is a barrier: no member may enter the next generation
// while another one is still consuming in this one.
func (g *classicGroup) allJoined() bool {
	if !guard.JoinBarrier.Holds() {
		return len(g.members) == 0 || g.waitingJoins() > 0
	}
	return g.waitingJoins() == len(g.members) && len(g.pending) == 0
}

// joinTimedOut ends the wait for members that have not joined.
func (g *classicGroup) joinTimedOut() {
	if !g.initial || !g.joinedDuringDelay || g.delayLeft == 0 {
		g.complete()
		return
	}
	// A member joined during the initial delay, so extend the delay, up to one rebalance timeout in total.
	g.joinedDuringDelay = false
	before := g.delay
	g.delay = min(g.config.InitialDelay, g.delayLeft)
	g.delayLeft = max(g.delayLeft-before, 0)
	g.joinDeadline = g.now.Add(g.delay)
}

// complete forms the next generation from the members that have joined. Static members stay even if
// they have not, because they may be restarting.
func (g *classicGroup) complete() {
	g.joinDeadline = time.Time{}
	late := slices.Collect(g.lateMembers())
	if guard.JoinBarrier.Holds() && len(late) > 0 {
		g.remove(ReasonRebalanceTimeout, late...)
	}
	if !g.leaderJoined() && len(g.members) > 0 {
		// Only static members are left, and none of them has joined. Wait until their sessions
		// end, and check again after the rebalance timeout, but not before a second has passed,
		// whatever timeout they ask for.
		g.joinDeadline = g.now.Add(max(g.rebalanceTimeout(), time.Second))
		return
	}
	g.generation = g.generation%math.MaxInt32 + 1 // never negative, because -1 identifies clients outside the group
	g.initial, g.since = false, g.realNow()
	if len(g.members) == 0 {
		g.state, g.protocol, g.leader = Empty, "", ""
		g.record(g.formedRecord())
		return
	}
	g.state, g.protocol = CompletingRebalance, g.chooseProtocol()
	g.syncDeadline = g.now.Add(g.rebalanceTimeout())
	for _, m := range g.members {
		m.Assignment, m.committed, m.isNew, m.unsynced = "", true, false, true
		g.renew(m)
	}
	g.record(g.formedRecord())
	for _, m := range g.members {
		if m.join != 0 {
			g.respond(m.join, nil, g.joinReply(m, true))
			m.join = 0
		}
	}
}

// lateMembers yields the dynamic members that have not joined.
func (g *classicGroup) lateMembers() func(yield func(*member) bool) {
	return func(yield func(*member) bool) {
		for _, m := range g.members {
			if !m.rejoined() && m.Instance == "" && !yield(m) {
				return
			}
		}
	}
}

// leaderJoined keeps the group leader if it has joined. Otherwise the oldest member that has joined
// becomes the leader. It returns false if no member has joined.
func (g *classicGroup) leaderJoined() bool {
	if m := g.byID[g.leader]; m != nil && m.rejoined() {
		return true
	}
	i := slices.IndexFunc(g.members, (*member).rejoined)
	if i < 0 {
		return false
	}
	g.leader = g.members[i].ID
	return true
}

// formedRecord returns a GenerationFormed record with the current state of the group.
func (g *classicGroup) formedRecord() GenerationFormed {
	r := GenerationFormed{Metadata{
		State: g.state, Generation: g.generation, ProtocolType: g.protocolType, Protocol: g.protocol, Leader: g.leader,
		Since: g.since,
	}}
	for _, m := range g.members {
		r.Members = append(r.Members, m.Member)
	}
	return r
}
