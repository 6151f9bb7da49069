package replication

// Consumers may read from followers (KIP-392). A follower serves only offsets that the current leader reported as
// committed, in a response without a divergence. The follower's own high watermark is not safe for this: after an
// unclean election it may cover records that are about to be truncated. A log that matches the leader's is not
// truncated within an epoch, so a read that begins and ends in the same epoch is consistent.

import (
	"cmp"

	"github.com/brokersim/brokersim/internal/base/guard"
)

// Nearest returns the preferred read replica for a consumer in rack that reads at offset. ok is false if the
// consumer should stay with the leader. Among the ISR members in the rack that have the offset, it picks the
// longest log, then the most recently caught up, then the highest id.
func (l *Leader) Nearest(rack string, offset int64, brokers BrokerLookup) (broker int32, ok bool) {
	inRack := func(id int32) bool {
		b, known := brokers.Broker(id)
		return known && b.Rack == rack
	}
	if rack == "" || inRack(l.self) || offset < l.logStart {
		return -1, false
	}
	var best *follower
	for i := range l.followers {
		f := &l.followers[i]
		if !l.inISR(f.broker) || offset < f.logStart || offset > f.logEnd || !inRack(f.broker) {
			continue
		}
		if best == nil || cmp.Or(cmp.Compare(f.logEnd, best.logEnd), f.caughtUp.Compare(best.caughtUp), cmp.Compare(f.broker, best.broker)) > 0 {
			best = f
		}
	}
	if best == nil {
		return -1, false
	}
	return best.broker, true
}

// Nearest calls Leader.Nearest. ok is false if this replica does not lead.
func (r *Replica) Nearest(rack string, offset int64) (broker int32, ok bool) {
	brokers := r.cfg.Image()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.role != Leading {
		return -1, false
	}
	return r.leader.Nearest(rack, offset, brokers)
}

// A readRole is the role, leader epoch and high watermark with which a replica serves a read.
type readRole struct {
	role  Role
	epoch int32
	hw    int64
}

// readRoleFor returns the role in which this replica may serve req.
func (r *Replica) readRoleFor(req *ReadRequest) (readRole, error) {
	epoch, hw, err := r.checkLeadership(req.CurrentLeaderEpoch)
	if err == nil || !req.AnyReplica {
		return readRole{Leading, epoch, hw}, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	epoch = r.state.LeaderEpoch
	if r.role != Following || !r.catchUp.matchesLeader || req.CurrentLeaderEpoch >= 0 && req.CurrentLeaderEpoch != epoch {
		return readRole{}, err
	}
	if !guard.FollowerServesCommitted.Holds() {
		return readRole{Following, epoch, r.cfg.Log.LogEndOffset()}, nil
	}
	return readRole{Following, epoch, r.catchUp.confirmedHW}, nil
}

// stillHasReadRole reports whether the replica can still serve reads in the role and leader epoch of s.
func (r *Replica) stillHasReadRole(s readRole) bool {
	if s.role == Leading {
		return r.stillLeads(s.epoch)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.role == Following && r.state.LeaderEpoch == s.epoch && r.catchUp.matchesLeader
}
