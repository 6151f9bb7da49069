package broker

import (
	"time"

	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/replication"
)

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
