package consumergroup

import (
	"slices"
	"time"
)

func (g *classicGroup) expireAt(due time.Time) {
	for _, m := range g.members {
		if m.deadlineApplies() && m.deadline.Equal(due) {
			g.sessionEnded(m)
			return
		}
	}
	for i, p := range g.pending {
		if p.deadline.Equal(due) {
			g.pending = slices.Delete(g.pending, i, i+1)
			g.completeIfJoined()
			return
		}
	}
	if g.joinDeadline.Equal(due) {
		g.joinTimedOut()
		return
	}
	g.syncTimedOut()
}

func (g *classicGroup) nextDeadline() time.Time {
	first := earlier(g.joinDeadline, g.syncDeadline)
	for _, m := range g.members {
		if m.deadlineApplies() {
			first = earlier(first, m.deadline)
		}
	}
	for _, p := range g.pending {
		first = earlier(first, p.deadline)
	}
	return first
}

// sessionEnded removes a member whose session has timed out.
func (g *classicGroup) sessionEnded(m *member) {
	g.remove(ReasonSessionTimeout, m)
	if g.state == Stable || g.state == CompletingRebalance {
		g.prepareRebalance(ReasonSessionTimeout, m.ID)
		return
	}
	g.completeIfJoined()
}

// syncTimedOut removes the members that joined the generation but never sent a Sync, because their
// partitions are not being consumed.
func (g *classicGroup) syncTimedOut() {
	g.syncDeadline = time.Time{}
	var gone []*member
	for _, m := range g.members {
		if m.unsynced {
			gone = append(gone, m)
		}
	}
	if len(gone) > 0 {
		g.remove(ReasonNoSyncGroup, gone...)
		g.prepareRebalance(ReasonNoSyncGroup, gone[0].ID)
	}
}
