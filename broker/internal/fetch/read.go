package fetch

import (
	"math"
	"time"

	"github.com/brokersim/brokersim/internal/base/slab"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/replication"
)

// readForFollower reads as much as the leader's throttle allows.
func (f *fetch) readForFollower(p *fetchPartition, r *replication.Replica, req replication.ReadRequest, left int) {
	if p.sentHW < 0 && f.server.cfg.Configs().NearestReplica {
		f.ready = true // consumers will be redirected to this follower, which cannot serve them before its first response
	}
	throttle, now := f.server.cfg.Throttle, time.Now()
	if !throttle.On() || !r.ThrottledFor(req.Follower, now) {
		f.addReadResult(p, r.Read(f.buffer.bytes, req, now), left)
		return
	}
	if req.MaxBytes, f.throttleDelay = throttle.Allow(req.MaxBytes, now); f.throttleDelay > 0 {
		f.readNoRecords(p, r, req)
		return
	}
	f.addReadResult(p, r.Read(f.buffer.bytes, req, now), left)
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
	if f.server.cfg.Configs().Strict {
		f.addReadResult(p, readWithPartialBatch(r, f.buffer.bytes, req, time.Now()), left)
		return
	}
	f.addReadResult(p, r.Read(f.buffer.bytes, req, time.Now()), left)
}

// readNoRecords validates the fetch and reads the partition's offsets, but no records. The unread records do not mark
// the response as full.
func (f *fetch) readNoRecords(p *fetchPartition, r *replication.Replica, req replication.ReadRequest) {
	req.MaxBytes, req.AtLeastOne = 0, false
	f.addReadResult(p, r.Read(f.buffer.bytes, req, time.Now()), math.MaxInt)
}

// readWithPartialBatch reads for a consumer as Kafka does. Kafka sends a byte range of its segment file, so the
// response may end with an incomplete batch, which the client must recognize and discard. Only a strict broker does
// this.
func readWithPartialBatch(r *replication.Replica, buf []byte, req replication.ReadRequest, now time.Time) replication.ReadResult {
	req.LendTo = nil
	res := r.Read(buf, req, now)
	end := len(buf) + req.MaxBytes
	if len(res.Records) == len(buf) || len(res.Records) >= end {
		return res
	}
	next := req.Offset
	for batch := range record.Batches(res.Records[len(buf):]) {
		next = batch.NextOffset()
	}
	more := r.Read(res.Records, replication.ReadRequest{
		Offset: next, AtLeastOne: true, CurrentLeaderEpoch: req.CurrentLeaderEpoch, LastFetchedEpoch: -1, Follower: replication.Consumer,
		Committed: req.Committed, AnyReplica: req.AnyReplica,
	}, now)
	if len(more.Records) <= end {
		end = len(res.Records) // a batch that fits was appended since the first read; omit it, since res does not say whether it is aborted
	}
	res.Records = more.Records[:end]
	return res
}
