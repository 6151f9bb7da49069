package broker

import (
	"math"
	"time"

	"github.com/brokersim/brokersim/internal/slab"
	"github.com/brokersim/brokersim/replication"
)

// readForFollower reads as much as the leader's throttle allows.
func (f *fetch) readForFollower(p *fetchPartition, r *replication.Replica, req replication.ReadRequest, left int) {
	if p.toldHW < 0 && f.server.cfg.config().NearestReplica {
		f.ready = true // consumers are about to be sent to it, and it serves none before its first answer
	}
	throttle, now := &f.server.throttle, time.Now()
	if !throttle.On() || !r.ThrottledFor(req.Follower, now) {
		f.include(p, r.Read(f.buffer.bytes, req, now), left)
		return
	}
	if req.MaxBytes, f.held = throttle.Allow(req.MaxBytes, now); f.held > 0 {
		f.readNoRecords(p, r, req)
		return
	}
	f.include(p, r.Read(f.buffer.bytes, req, now), left)
	throttle.Count(slab.Size(p.look.records), now)
}

// readForConsumer reads, or sends the consumer to a replica in its rack.
func (f *fetch) readForConsumer(p *fetchPartition, r *replication.Replica, req replication.ReadRequest, left int) {
	if f.anyReplica {
		if nearest, ok := r.Nearest(f.rack, p.offset); ok {
			f.readNoRecords(p, r, req)
			p.look.nearest, p.look.redirected, f.ready = nearest, true, true
			return
		}
	}
	if f.server.cfg.config().Strict {
		f.include(p, readCut(r, f.buffer.bytes, req, time.Now()), left)
		return
	}
	f.include(p, r.Read(f.buffer.bytes, req, time.Now()), left)
}

// readNoRecords makes the checks of a read and takes its offsets. The records that it leaves behind are
// no sign that the answer is full.
func (f *fetch) readNoRecords(p *fetchPartition, r *replication.Replica, req replication.ReadRequest) {
	req.MaxBytes, req.AtLeastOne = 0, false
	f.include(p, r.Read(f.buffer.bytes, req, time.Now()), math.MaxInt)
}
