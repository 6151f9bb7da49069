package replication

// Consumers may read from followers (KIP-392). A follower serves what the leader of the present epoch
// has called committed, in an answer that found the two logs to agree. Its own high watermark would not
// do: after an unclean election that may cover records which are about to be cut off. Logs that agree
// are not truncated within an epoch, so a read that begins and ends in one is from one history.

import (
	"cmp"

	"github.com/brokersim/brokersim/internal/guard"
)

// Nearest returns the follower that a consumer in a rack should read an offset from. ok is false if it
// should stay with the leader. Of the members of the ISR in that rack which have the offset, the longest
// log wins, then the one that caught up last, then the highest id.
func (l *Leader) Nearest(rack string, offset int64, brokers Brokers) (broker int32, ok bool) {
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

// Nearest is Leader.Nearest. A replica that does not lead names nobody.
func (r *Replica) Nearest(rack string, offset int64) (broker int32, ok bool) {
	brokers := r.cfg.Image()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.role != Leading {
		return -1, false
	}
	return r.leader.Nearest(rack, offset, brokers)
}

// A service is the role in which a replica answers a read.
type service struct {
	role  Role
	epoch int32
	hw    int64
}

// serviceFor returns the role in which this replica may answer req.
func (r *Replica) serviceFor(req *ReadRequest) (service, error) {
	epoch, hw, err := r.leadership(req.CurrentLeaderEpoch)
	if err == nil || !req.AnyReplica {
		return service{Leading, epoch, hw}, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	epoch = r.state.LeaderEpoch
	if r.role != Following || !r.catchUp.agrees || req.CurrentLeaderEpoch >= 0 && req.CurrentLeaderEpoch != epoch {
		return service{}, err
	}
	if !guard.FollowerServesCommitted.Holds() {
		return service{Following, epoch, r.cfg.Log.LogEndOffset()}, nil
	}
	return service{Following, epoch, r.catchUp.confirmed}, nil
}

// stillServes reports whether a service has lasted until now.
func (r *Replica) stillServes(s service) bool {
	if s.role == Leading {
		return r.stillLeads(s.epoch)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.role == Following && r.state.LeaderEpoch == s.epoch && r.catchUp.agrees
}
