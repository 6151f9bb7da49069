package replication

import (
	"errors"
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
)

// StateCommitted takes over a newer state of the partition in the same leader epoch. This ends a
// proposal in flight: if the state does not contain it, it was made for an older partition epoch
// and can never be accepted any more. An older or equal state changes nothing.
func (l *Leader) StateCommitted(state metadata.Partition, at Moment) Consequence {
	if state.PartitionEpoch <= l.state.PartitionEpoch {
		return Consequence{}
	}
	l.state, l.proposed = state, proposed{}
	l.followers = l.followers.assigned(state.Replicas, l.self)
	return l.advanceAndExpand(at)
}

// Answered takes the coordinator's answer to a proposal. That the proposal was accepted counts only
// once the metadata log shows it. An answer to an older proposal changes nothing.
func (l *Leader) Answered(p Proposal, err error, at Moment) Consequence {
	if !l.proposed.isAnsweredBy(p) {
		return Consequence{}
	}
	switch {
	case err == nil:
	case errors.Is(err, metadata.ErrIneligibleReplica):
		return Consequence{Propose: l.refused(at)}
	case awaitsMetadata(err):
		// The state has moved on, perhaps to this very proposal, which was sent twice. Until the
		// metadata log shows the state, the high watermark goes on waiting for every proposed
		// member.
	default:
		l.proposed.resend = true // nobody knows whether it took effect: ask again
	}
	return Consequence{}
}

// refused gives up the proposal in flight, but goes on waiting for its members. A proposal that was
// sent again for want of an answer arrives twice, at any time: refused while a member was fenced,
// it may still be accepted when the member is back, and the member may be elected. So the leader
// proposes the ISR that there is. Once that is accepted, the partition epoch has risen, and every
// proposal for a lower one is void. If the refused proposal was itself of this kind, the next tick
// makes another one.
func (l *Leader) refused(at Moment) *Proposal {
	before := len(l.proposed.doubted)
	for _, m := range l.proposed.inFlight.ISR {
		if m.Broker != l.self && !l.inISR(m.Broker) && !slices.Contains(l.proposed.doubted, m.Broker) {
			l.proposed.doubted = append(l.proposed.doubted, m.Broker)
		}
	}
	l.proposed.inFlight = nil
	if len(l.proposed.doubted) == before {
		return nil
	}
	return l.propose(at, false)
}

// awaitsMetadata reports whether an answer says that the leader's state is out of date.
func awaitsMetadata(err error) bool {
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

// Tick reacts to the passing of time: followers that lag leave the ISR, followers that have become
// eligible join it, and a proposal of unknown outcome is sent again.
func (l *Leader) Tick(at Moment) Consequence {
	if l.proposed.inFlight != nil {
		if !l.proposed.resend {
			return Consequence{Advanced: l.advance(at)}
		}
		l.proposed.resend = false
		again := *l.proposed.inFlight
		return Consequence{Advanced: l.advance(at), Propose: &again}
	}
	advanced := l.advance(at)
	return Consequence{Advanced: advanced, Propose: l.propose(at, true)}
}

// propose returns a proposal for the ISR that should be: with every replica that may join and, if
// shrink is set, without those that lag. It returns nil if that is the ISR that there is and the
// partition epoch need not rise, or if another proposal is in flight.
func (l *Leader) propose(at Moment, shrink bool) *Proposal {
	if l.proposed.inFlight != nil {
		return nil
	}
	changed := l.state.Recovering || len(l.proposed.doubted) > 0
	if !changed && !shrink && len(l.state.ISR) == len(l.state.Replicas) {
		return nil // nobody is left to join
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

// mayJoin reports whether a follower that is not in the ISR may join it:
//   - it has fetched in this leader epoch, so its log is known to be a prefix of the leader's;
//   - it has everything that is committed. A new leader may not know how much that is, but it is
//     nothing past the start of its epoch (KAFKA-7128);
//   - below min ISR, where the high watermark stands still and says little, it must not lag either,
//     or it would be removed again at once (KAFKA-19996);
//   - it has deleted what the leader has deleted. Otherwise, once elected, it would bring back
//     records for which a DeleteRecords was answered;
//   - its broker is active, and still has the registration with which it fetched (KIP-841,
//     KIP-903);
//   - no proposal with it is in doubt.
func (l *Leader) mayJoin(f *follower, at Moment) bool {
	return f.logEnd >= l.hw && f.brokerEpoch >= 0 &&
		(f.logEnd >= l.epochStart || !guard.PastEpochStart.Holds()) &&
		(f.logStart >= l.logStart || !guard.JoinTrimmed.Holds()) &&
		(!l.UnderMinISR() || !l.lags(f, at)) &&
		eligible(f, at.Brokers) && !slices.Contains(l.proposed.doubted, f.broker)
}

// joinsSoon reports whether the high watermark should wait for a follower that is not in the ISR,
// since it has caught up and nothing keeps it out. Without this, the high watermark would run away
// from a follower that is always one fetch behind. A broker that is shutting down is not waited for
// (KAFKA-15021).
func (l *Leader) joinsSoon(f *follower, at Moment) bool {
	return !f.caughtUp.IsZero() && !l.lags(f, at) && eligible(f, at.Brokers)
}

// lags reports whether a follower lacks records, and has done so for too long.
func (l *Leader) lags(f *follower, at Moment) bool {
	return f.logEnd != l.logEnd && at.Now.Sub(f.caughtUp) > l.settings.LagTimeMax
}

// eligible reports whether the broker that fetched may be in an ISR: it must be active, and
// registered under the broker epoch that it fetched with.
func eligible(f *follower, brokers Brokers) bool {
	b, ok := brokers.Broker(f.broker)
	return ok && b.Active() && b.Epoch == f.brokerEpoch
}

func (l *Leader) inISR(broker int32) bool { return slices.Contains(l.state.ISR, broker) }

// inMaximalISR reports whether the broker is in the ISR or proposed for it. A proposal may have
// been accepted, and its member elected, before the leader hears of either. So the high watermark
// never passes a proposed member (KIP-497).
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
