package replication

import (
	"errors"
	"fmt"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/record"
)

// Scrub verifies the log by reading as much of the range [from, to) as fits into buf. A starting broker does not
// read data that was already durable, so Scrub finds corruption there before a client does. It returns the offset
// at which to continue and the number of bytes read. That offset equals to at the end of the range, after
// corruption and after a disk failure. Corruption is handled in the same way as when a read finds it.
func (r *Replica) Scrub(buf []byte, from, to int64) (next int64, read int, err error) {
	log, epoch := r.cfg.Log, r.leaderEpoch()
	from, to = max(from, log.LogStartOffset()), min(to, log.LogEndOffset())
	if from >= to {
		return to, 0, nil
	}
	b, err := log.Read(buf[:0], from, to, cap(buf), true)
	switch {
	case errors.Is(err, metadata.ErrOffsetOutOfRange):
		return max(from, log.LogStartOffset()), 0, nil // the records have just been cut off or removed
	case errors.Is(err, partition.ErrClosed):
		return to, 0, fmt.Errorf("%s: %w", r, err)
	case err != nil:
		return to, 0, r.readFailed(err, epoch)
	}
	next = to
	for batch := range record.Batches(b) {
		next = batch.NextOffset()
	}
	return next, len(b), nil
}
