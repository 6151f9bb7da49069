package broker

import (
	"math"
	"time"

	"github.com/brokersim/brokersim/internal/slab"
	"github.com/brokersim/brokersim/replication"
)

// readForFollower reads as much as the leader's throttle allows.
func (f *fetch) readForFollower(p *fetchPartition, r *replication.Replica, req replication.ReadRequest, left int) {
	if p.sentHW < 0 && f.server.cfg.config().NearestReplica {
		f.ready = true // consumers will be redirected to this follower, which cannot serve them before its first response
	}
	throttle, now := &f.server.throttle, time.Now()
	if !throttle.On() || !r.ThrottledFor(req.Follower, now) {
		f.include(p, r.Read(f.buffer.bytes, req, now), left)
		return
	}
	if req.MaxBytes, f.throttleDelay = throttle.Allow(req.MaxBytes, now); f.throttleDelay > 0 {
		f.readNoRecords(p, r, req)
		return
	}
	f.include(p, r.Read(f.buffer.bytes, req, now), left)
	throttle.Count(slab.Size(p.read.records), now)
}

// readForConsumer reads, or sends the consumer to a replica in its rack.
func (f *fetch) readForConsumer(p *fetchPartition, r *replication.Replica, req replication.ReadRequest, left int) {
	if f.anyReplica {
		if nearest, ok := r.Nearest(f.rack, p.offset); ok {
			f.readNoRecords(p, r, req)
			p.read.nearest, p.read.redirected, f.ready = nearest, true, true
			return
		}
	}
	if f.server.cfg.config().Strict {
		f.include(p, readWithPartialBatch(r, f.buffer.bytes, req, time.Now()), left)
		return
	}
	f.include(p, r.Read(f.buffer.bytes, req, time.Now()), left)
}

// readNoRecords validates the fetch and reads the partition's offsets, but no records. The unread records do not mark
// the response as full.
func (f *fetch) readNoRecords(p *fetchPartition, r *replication.Replica, req replication.ReadRequest) {
	req.MaxBytes, req.AtLeastOne = 0, false
	f.include(p, r.Read(f.buffer.bytes, req, time.Now()), math.MaxInt)
}
