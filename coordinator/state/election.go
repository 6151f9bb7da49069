package state

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// rules holds the configs and broker states on which a partition's transitions depend.
type rules struct {
	minInsyncReplicas int
	unclean           bool           // elect any live replica when no eligible one is left
	live              map[int32]bool // brokers that may lead: neither fenced nor shutting down
}

// An intent is the change that a command asks for in one partition. rules.decide computes the resulting state.
type intent struct {
	isr       []int32 // the requested ISR
	lost      int32   // a broker that may have lost data, or NoLeader
	recovered bool    // the leader has recovered from an unclean election
	preferred bool    // move the leadership to the preferred replica if it may lead
	unclean   bool    // like rules.unclean, but for this decision only
	bumpEpoch bool    // raise the partition epoch even if nothing else changes
	target    []int32 // the replicas to move to, or nil
	cancels   bool    // go back to the replicas from before the reassignment
}

// keepISRIntent returns an intent that changes nothing, except that it holds an election if there is no leader.
func keepISRIntent(p metadata.Partition) intent { return intent{isr: p.ISR, lost: metadata.NoLeader} }

// applyIntent returns p with its new ISR, ELR and leader, and the reason for the choice of the leader. It does not
// change the replicas. The rules are those of KIP-966:
//
//   - A replica that leaves the ISR while the ISR is below min ISR stays eligible (ELR). Nothing is committed below
//     min ISR, so the replica holds every committed record.
//   - A broker that may have lost data is neither in sync nor eligible.
//   - Once the ISR has min ISR members again, the ELR is cleared.
//   - When the ISR becomes empty, the last leader is remembered until there is a new one.
func (r rules) applyIntent(p metadata.Partition, a intent) (metadata.Partition, reason) {
	old, minISR := p, metadata.EffectiveMinISR(r.minInsyncReplicas, len(p.Replicas))
	p.ISR = filterIDs(p.Replicas, func(id int32) bool { return id != a.lost && slices.Contains(a.isr, id) })
	p.ELR = filterIDs(p.Replicas, func(id int32) bool {
		return id != a.lost && !slices.Contains(p.ISR, id) && (slices.Contains(old.ELR, id) || slices.Contains(old.ISR, id))
	})
	if a.recovered {
		p.Recovering = false
	}
	leader, why := r.elect(p, a)
	if leader != old.Leader {
		p.Leader = leader
		p.LeaderEpoch++
	}
	switch {
	case leader == metadata.NoLeader:
		if old.Leader != metadata.NoLeader {
			p.LastKnownLeader = old.Leader
		}
	case why.unclean:
		p.ISR, p.ELR, p.Recovering, p.LastKnownLeader = []int32{leader}, nil, true, metadata.NoLeader
	default:
		if len(p.ISR) == 0 {
			p.ISR, p.ELR = []int32{leader}, without(p.ELR, []int32{leader})
		}
		p.LastKnownLeader = metadata.NoLeader
	}
	if len(p.ISR) >= minISR {
		p.ELR = nil
	}
	return p, why
}

// A reason says why a leader was chosen.
type reason struct {
	text    string
	unclean bool // acknowledged records may be lost
}

// elect chooses the leader: the preferred replica if the intent asks for it, else the current leader if it is still
// eligible, else the first replica that may lead.
func (r rules) elect(p metadata.Partition, a intent) (int32, reason) {
	eligible := p.ISR
	if len(p.ISR) == 0 {
		eligible = p.ELR
	}
	may := func(id int32) bool { return r.live[id] && slices.Contains(eligible, id) }
	if a.preferred && len(p.Replicas) > 0 && may(p.Replicas[0]) {
		return p.Replicas[0], reason{text: "preferred replica"}
	}
	if may(p.Leader) {
		return p.Leader, reason{text: "it still leads"}
	}
	if i := slices.IndexFunc(p.Replicas, may); i >= 0 {
		if len(p.ISR) > 0 {
			return p.Replicas[i], reason{text: "first live replica in the ISR"}
		}
		return p.Replicas[i], reason{text: fmt.Sprintf("from the ELR: first live replica of %v, which hold all committed records", p.ELR)}
	}
	if len(eligible) == 0 && r.live[p.LastKnownLeader] {
		return p.LastKnownLeader, reason{text: "unclean: the last known leader, ISR and ELR are empty", unclean: true}
	}
	if r.unclean || a.unclean {
		if i := slices.IndexFunc(p.Replicas, func(id int32) bool { return r.live[id] }); i >= 0 {
			return p.Replicas[i], reason{text: "unclean: first live replica, no eligible replica is live", unclean: true}
		}
	}
	if len(eligible) == 0 {
		return metadata.NoLeader, reason{text: "no replica is eligible: ISR and ELR are empty"}
	}
	return metadata.NoLeader, reason{text: fmt.Sprintf("no eligible replica is live: ISR empty, ELR %v", eligible)}
}

// filterIDs returns the ids for which fits is true, in order, or nil if there are none.
func filterIDs(ids []int32, fits func(int32) bool) []int32 {
	var chosen []int32
	for _, id := range ids {
		if fits(id) {
			chosen = append(chosen, id)
		}
	}
	return chosen
}
