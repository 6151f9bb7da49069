package replication

import (
	"errors"
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// StateCommitted applies a newer partition state of the same leader epoch. This ends any proposal in flight: either
// the state contains it, or it was made for an older partition epoch and can no longer be accepted. A state that is
// not newer is ignored.
func (l *Leader) StateCommitted(state metadata.Partition, at EventContext) Actions {
	if state.PartitionEpoch <= l.state.PartitionEpoch {
		return Actions{}
	}
	l.state, l.proposed = state, pendingISR{}
	l.followers = l.followers.forAssignment(state.Replicas, l.self)
	return l.advanceAndExpand(at)
}

// Answered handles the coordinator's response to a proposal (AlterPartition). An accepted proposal takes effect
// only when it appears in the metadata log. A response to an older proposal is ignored.
func (l *Leader) Answered(p Proposal, err error, at EventContext) Actions {
	if !l.proposed.matchesInFlight(p) {
		return Actions{}
	}
	switch {
	case err == nil:
	case errors.Is(err, metadata.ErrIneligibleReplica):
		return Actions{Propose: l.proposalRejected(at)}
	case isStaleStateError(err):
		// The partition state has changed, possibly through a duplicate of this proposal. Until the metadata log
		// delivers the new state, the high watermark keeps waiting for every proposed member.
	default:
		l.proposed.resend = true // the outcome is unknown, so send the proposal again
	}
	return Actions{}
}

// proposalRejected drops the proposal in flight, but the high watermark keeps waiting for its members. A proposal
// that was resent for lack of a response can arrive twice. If one copy is rejected while a member is fenced, the
// other may still be accepted once the member is back, and the member may then be elected. So the leader proposes
// the current ISR: when that is accepted, the partition epoch rises, which invalidates every older proposal. If
// such a proposal is itself rejected, the next tick makes another one.
func (l *Leader) proposalRejected(at EventContext) *Proposal {
	before := len(l.proposed.inDoubt)
	for _, m := range l.proposed.inFlight.ISR {
		if m.Broker != l.self && !l.inISR(m.Broker) && !slices.Contains(l.proposed.inDoubt, m.Broker) {
			l.proposed.inDoubt = append(l.proposed.inDoubt, m.Broker)
		}
	}
	l.proposed.inFlight = nil
	if len(l.proposed.inDoubt) == before {
		return nil
	}
	return l.propose(at, false)
}

// isStaleStateError reports whether err means that the leader's partition state is out of date.
func isStaleStateError(err error) bool {
	for _, stale := range []error{
		metadata.ErrInvalidUpdateVersion, metadata.ErrFencedLeaderEpoch, metadata.ErrNewLeaderElected,
		metadata.ErrInvalidRequest, metadata.ErrUnknownTopicOrPartition, metadata.ErrUnknownTopicID,
	} {
		if errors.Is(err, stale) {
			return true
		}
	}
	return false
}

// Tick runs the periodic checks: it proposes to remove lagging followers from the ISR and to add eligible ones, and
// resends a proposal whose outcome is unknown.
func (l *Leader) Tick(at EventContext) Actions {
	if l.proposed.inFlight != nil {
		if !l.proposed.resend {
			return Actions{Advanced: l.advance(at)}
		}
		l.proposed.resend = false
		again := *l.proposed.inFlight
		return Actions{Advanced: l.advance(at), Propose: &again}
	}
	advanced := l.advance(at)
	return Actions{Advanced: advanced, Propose: l.propose(at, true)}
}

// propose returns a proposal that adds every replica that may join the ISR and, if shrink is set, removes lagging
// ones. It returns nil if another proposal is in flight, or if the ISR would not change and the partition epoch
// need not rise.
func (l *Leader) propose(at EventContext, shrink bool) *Proposal {
	if l.proposed.inFlight != nil {
		return nil
	}
	changed := l.state.Recovering || len(l.proposed.inDoubt) > 0
	if !changed && !shrink && len(l.state.ISR) == len(l.state.Replicas) {
		return nil // all replicas are in the ISR already
	}
	isr := make([]ISRMember, 0, 8) // does not escape unless something changed
	for _, broker := range l.state.Replicas {
		f := l.followers.of(broker)
		switch member := l.inISR(broker); {
		case f == nil:
			isr = append(isr, ISRMember{Broker: broker, Epoch: l.settings.SelfEpoch})
		case member && shrink && l.lags(f, at):
			changed = true
		case member:
			isr = append(isr, ISRMember{Broker: broker, Epoch: f.brokerEpoch})
		case l.mayJoin(f, at):
			isr = append(isr, ISRMember{Broker: broker, Epoch: f.brokerEpoch})
			changed = true
		}
	}
	if !changed {
		return nil
	}
	l.proposed.resend = false
	l.proposed.inFlight = &Proposal{
		ID: l.id, LeaderEpoch: l.state.LeaderEpoch, PartitionEpoch: l.state.PartitionEpoch,
		ISR: slices.Clone(isr), Recovered: true,
	}
	p := *l.proposed.inFlight
	return &p
}

// mayJoin reports whether a follower outside the ISR may join it. All of these must hold:
//   - It has fetched in this leader epoch, so its log is known to be a prefix of the leader's.
//   - It has all committed records. A new leader's high watermark may be too low, so the follower must also have
//     reached the start of the leader's epoch (KAFKA-7128).
//   - If the ISR is below min.insync.replicas, where the high watermark is frozen, the follower does not lag.
//     Otherwise it would be removed again immediately (KAFKA-19996).
//   - It has deleted the records that the leader has deleted. Otherwise its election would bring back records after
//     a successful DeleteRecords.
//   - Its broker is active and still has the broker epoch that it fetched with (KIP-841, KIP-903).
//   - It is not part of a rejected proposal that may still be accepted (see proposalRejected).
func (l *Leader) mayJoin(f *follower, at EventContext) bool {
	return f.logEnd >= l.hw && f.brokerEpoch >= 0 &&
		(f.logEnd >= l.epochStart || !guard.PastEpochStart.Holds()) &&
		(f.logStart >= l.logStart || !guard.JoinAfterDeleteRecords.Holds()) &&
		(!l.UnderMinISR() || !l.lags(f, at)) &&
		mayJoinISR(f, at.Brokers) && !slices.Contains(l.proposed.inDoubt, f.broker)
}

// aboutToJoin reports whether the high watermark should wait for a follower outside the ISR, because the follower
// has caught up and is eligible. Otherwise a follower that is always one fetch behind would never reach the high
// watermark. The leader does not wait for a broker that is shutting down (KAFKA-15021).
func (l *Leader) aboutToJoin(f *follower, at EventContext) bool {
	return !f.caughtUp.IsZero() && !l.lags(f, at) && mayJoinISR(f, at.Brokers)
}

// lags reports whether a follower is behind and has not caught up for more than replica.lag.time.max.ms.
func (l *Leader) lags(f *follower, at EventContext) bool {
	return f.logEnd != l.logEnd && at.Now.Sub(f.caughtUp) > l.settings.LagTimeMax
}

// mayJoinISR reports whether the broker that fetched may be in an ISR: it must be active, and
// registered under the broker epoch that it fetched with.
func mayJoinISR(f *follower, brokers BrokerLookup) bool {
	b, ok := brokers.Broker(f.broker)
	return ok && b.Active() && b.Epoch == f.brokerEpoch
}

func (l *Leader) inISR(broker int32) bool { return slices.Contains(l.state.ISR, broker) }

// inMaximalISR reports whether the broker is in the ISR or proposed for it. The coordinator may accept a proposal
// and elect the new member before the leader learns of either, so the high watermark never passes a proposed
// member's log end (KIP-497).
func (l *Leader) inMaximalISR(broker int32) bool {
	if l.inISR(broker) {
		return true
	}
	return l.proposed.includes(broker) && guard.MaximalISR.Holds()
}

// MaximalISR returns the brokers that are in the ISR or proposed for it, in the
// order of assignment.
func (l *Leader) MaximalISR() []int32 {
	isr := make([]int32, 0, len(l.state.Replicas))
	for _, broker := range l.state.Replicas {
		if broker == l.self || l.inMaximalISR(broker) {
			isr = append(isr, broker)
		}
	}
	return isr
}

// Followers returns what the leader knows of each follower.
func (l *Leader) Followers() []FollowerStatus {
	status := make([]FollowerStatus, 0, len(l.followers))
	for _, f := range l.followers {
		caughtUp := f.caughtUp
		if f.logEnd < 0 {
			caughtUp = time.Time{}
		}
		status = append(status, FollowerStatus{
			Broker: f.broker, LogStart: f.logStart, LogEndOffset: f.logEnd, LastCaughtUp: caughtUp, InSync: l.inISR(f.broker),
		})
	}
	return status
}
