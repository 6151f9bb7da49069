package consumergroup

import (
	"time"

	"github.com/brokersim/brokersim/internal/base/guard"
)

// A classicGroup runs the classic protocol, in which the members join a generation together and one of them assigns.
type classicGroup struct {
	*core

	// The committed metadata, plus the changes that were recorded since.
	state                          State
	generation                     int32
	protocolType, protocol, leader string
	since                          int64
	members                        []*member // in the order in which they joined
	byID                           map[string]*member

	// The state that is kept only in memory and is lost in a failover.
	pending           []pendingMember // were given a member id and have not joined with it yet
	initial           bool            // this rebalance began in state Empty, so it ends with the initial delay, not with the last join
	joinedDuringDelay bool            // a new member joined during the current initial delay
	delay             time.Duration   // the current delay
	delayLeft         time.Duration   // by how much it may still be extended
	joinDeadline      time.Time       // zero if no member has to join
	syncDeadline      time.Time       // zero if all members have synced
}

// newClassicGroup continues a classic group from its metadata, with a full session for every member.
func newClassicGroup(c *core, md *Metadata) *classicGroup {
	g := &classicGroup{
		core: c, state: md.State, generation: md.Generation, protocolType: md.ProtocolType, protocol: md.Protocol, leader: md.Leader,
		since: md.Since, byID: make(map[string]*member, len(md.Members)),
	}
	for _, m := range md.Members {
		g.insert(&member{Member: m, committed: true, unsynced: md.State == CompletingRebalance})
		g.renew(g.byID[m.ID])
	}
	return g
}

// restartRebalance starts a rebalance that was in progress again from its beginning. It also starts one if
// group.max.size was lowered below the number of members.
func (g *classicGroup) restartRebalance() {
	if !guard.SameGeneration.Holds() {
		g.generation = max(g.generation-1, 0)
	}
	switch {
	case g.state == PreparingRebalance:
		g.completeOrWait()
	case g.state == CompletingRebalance:
		g.syncDeadline = g.now.Add(g.rebalanceTimeout())
	case g.state == Stable && len(g.members) > g.config.MaxSize:
		g.prepareRebalance(ReasonGroupFull, "")
	}
}

func (g *classicGroup) handleClassic(r Request) {
	switch r := r.(type) {
	case Join:
		g.join(r)
	case Sync:
		g.sync(r)
	case Heartbeat:
		g.respond(r.Token, g.heartbeat(r), nil)
	case ImplicitHeartbeat:
		g.renewAfterCommit(r)
	case Leave:
		g.leave(r)
	}
}

// hasMember reports whether there is a member with that id, or one that is about to join.
func (g *classicGroup) hasMember(id string) bool { return g.byID[id] != nil }

func (g *classicGroup) instance(instance string) string {
	for _, m := range g.members {
		if m.Instance == instance {
			return m.ID
		}
	}
	return ""
}

func (g *classicGroup) failWaitingRequests(err error) {
	for _, m := range g.members {
		g.failMemberRequests(m, err)
	}
}
