package state

import (
	"slices"

	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
)

// decide returns the state that follows p, except that its partition epoch is unchanged, and the
// reason for the choice of its leader. Every change of a partition passes here, so whichever makes
// a reassignment complete also ends it.
func (r rules) decide(p metadata.Partition, a wish) (metadata.Partition, reason) {
	old := p
	switch {
	case a.cancels:
		p = restingOn(p, p.From)
	case a.target != nil:
		p = movingTo(p, a.target)
	case !p.Moving():
		return r.arrange(p, a)
	}
	p, why := r.arrange(p, a)
	if arrived(p) {
		leader := p.Leader
		if p, _ = r.arrange(restingOn(p, p.To), keep(p)); p.Leader != leader {
			why = reason{words: "first in-sync replica of those that it has moved to"}
		}
	}
	// A replica that goes deletes its log. Were it added again in the same leader epoch, the leader
	// could still believe what it had fetched before.
	removed := len(without(old.Replicas, p.Replicas)) > 0 && guard.EpochOnRemoval.Holds()
	if removed || p.LeaderEpoch != old.LeaderEpoch {
		p.LeaderEpoch = old.LeaderEpoch + 1
	}
	return p, why
}

// movingTo returns p on its way to target. No replica leaves yet, not even one that an overridden
// reassignment has brought: it may lead by now.
func movingTo(p metadata.Partition, target []int32) metadata.Partition {
	if !p.Moving() {
		p.From = p.Replicas
	}
	p.To, p.Replicas = target, slices.Concat(target, without(p.Replicas, target))
	return p
}

// restingOn returns p with these replicas and no reassignment. ISR, ELR and leader have yet to follow.
func restingOn(p metadata.Partition, replicas []int32) metadata.Partition {
	p.Replicas, p.From, p.To = replicas, nil, nil
	if !slices.Contains(replicas, p.LastKnownLeader) {
		p.LastKnownLeader = metadata.NoLeader
	}
	return p
}

// arrived reports whether a reassignment can complete: some replica of its target is in sync, and so
// are all that it adds. A sick replica that stays holds it up only if fewer come than go, for then
// the ISR could end up smaller than it was (KAFKA-19975).
func arrived(p metadata.Partition) bool {
	behind, adding := without(p.To, p.ISR), p.Adding()
	switch {
	case len(behind) == len(p.To):
		return false
	case len(adding) < len(p.Removing()):
		return len(behind) == 0
	}
	return len(without(adding, p.ISR)) == 0 || !guard.AddedInSync.Holds()
}

// moved adds to the result what a change of a partition has done to its reassignment.
func (w *work) moved(name metadata.TopicPartition, old, next metadata.Partition, a wish) {
	if a.target != nil {
		old = movingTo(old, a.target)
		w.result.Moves = append(w.result.Moves, Move{name, MoveBegun, old})
	}
	switch {
	case a.cancels:
		w.result.Moves = append(w.result.Moves, Move{name, MoveCancelled, old})
	case old.Moving() && !next.Moving():
		w.result.Moves = append(w.result.Moves, Move{name, MoveCompleted, old})
	}
}
