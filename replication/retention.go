package replication

import (
	"context"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/partition"
)

// Retain deletes the oldest segments according to the topic's retention configs, in any role. It deletes only
// records that this replica knows to be committed. It waits for the write lock until ctx ends.
func (r *Replica) Retain(ctx context.Context, now time.Time) error {
	if err := r.writeLock.acquire(ctx); err != nil {
		return err
	}
	defer r.releaseWriteLock()
	r.beginRole()
	log, config := r.cfg.Log, r.cfg.Config()
	before := log.LogStartOffset()
	_, err := log.Retain(now, r.HighWatermark(), partition.Retention{
		Delete: config.CleanupPolicy.Delete(), Time: config.Retention, Bytes: config.RetentionBytes,
	})
	if err != nil {
		r.fail(err)
		return fmt.Errorf("%s: %w", r, err)
	}
	r.logStartMoved(before, r.leaderEpoch(), "retention")
	return nil
}
