package state

import (
	"slices"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// decide returns the next state of p, with its partition epoch unchanged, and the reason for the choice of its
// leader. Every change of a partition goes through decide, so any change that satisfies a reassignment's conditions
// also completes the reassignment.
func (r rules) decide(p metadata.Partition, a intent) (metadata.Partition, reason) {
	old := p
	switch {
	case a.cancels:
		p = withFinalReplicas(p, p.From)
	case a.target != nil:
		p = movingTo(p, a.target)
	case !p.Moving():
		return r.applyIntent(p, a)
	}
	p, why := r.applyIntent(p, a)
	if canComplete(p) {
		leader := p.Leader
		if p, _ = r.applyIntent(withFinalReplicas(p, p.To), keepISRIntent(p)); p.Leader != leader {
			why = reason{text: "first in-sync replica of the new assignment"}
		}
	}
	// A removed replica deletes its log. If it were added again in the same leader epoch, the leader could still rely
	// on the offset that the replica had fetched before.
	removed := len(without(old.Replicas, p.Replicas)) > 0 && guard.EpochOnRemoval.Holds()
	if removed || p.LeaderEpoch != old.LeaderEpoch {
		p.LeaderEpoch = old.LeaderEpoch + 1
	}
	return p, why
}

// movingTo returns p with a reassignment to target in progress. No replica is removed yet, not even one that an
// overridden reassignment added, because it may be the leader by now.
func movingTo(p metadata.Partition, target []int32) metadata.Partition {
	if !p.Moving() {
		p.From = p.Replicas
	}
	p.To, p.Replicas = target, slices.Concat(target, without(p.Replicas, target))
	return p
}

// withFinalReplicas returns p with these replicas and no reassignment. The caller must then update the ISR, the ELR
// and the leader.
func withFinalReplicas(p metadata.Partition, replicas []int32) metadata.Partition {
	p.Replicas, p.From, p.To = replicas, nil, nil
	if !slices.Contains(replicas, p.LastKnownLeader) {
		p.LastKnownLeader = metadata.NoLeader
	}
	return p
}

// canComplete reports whether a reassignment can complete: at least one target replica and all added replicas are in
// sync. An out-of-sync replica that stays delays completion only if fewer replicas are added than removed, because
// the ISR could then end up smaller than it was (KAFKA-19975).
func canComplete(p metadata.Partition) bool {
	behind, adding := without(p.To, p.ISR), p.Adding()
	switch {
	case len(behind) == len(p.To):
		return false
	case len(adding) < len(p.Removing()):
		return len(behind) == 0
	}
	return len(without(adding, p.ISR)) == 0 || !guard.AddedInSync.Holds()
}

// recordMoves adds to the result whether a partition's change started, cancelled or completed a reassignment.
func (e *execution) recordMoves(name metadata.TopicPartition, old, next metadata.Partition, a intent) {
	if a.target != nil {
		old = movingTo(old, a.target)
		e.result.Moves = append(e.result.Moves, Move{name, MoveBegun, old})
	}
	switch {
	case a.cancels:
		e.result.Moves = append(e.result.Moves, Move{name, MoveCancelled, old})
	case old.Moving() && !next.Moving():
		e.result.Moves = append(e.result.Moves, Move{name, MoveCompleted, old})
	}
}
