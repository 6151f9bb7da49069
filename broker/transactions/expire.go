package transactions

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/brokersim/brokersim/transaction"
)

// Expire aborts timed-out transactions and deletes unused transactional ids, each at its configured interval,
// until ctx ends. It does not wait for replication, and retries failures in the next pass.
func (t *Transactions) Expire(ctx context.Context) error {
	timeouts, ids := time.NewTicker(t.cfg.Config().TransactionTimeoutCheck), time.NewTicker(t.cfg.Config().TransactionalIDCheck)
	defer timeouts.Stop()
	defer ids.Stop()
	for {
		scan := (*shard).timeOut
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-timeouts.C:
		case <-ids.C:
			scan = (*shard).expireIDs
		}
		if err := t.cfg.Gate.Pass(); err != nil {
			return err
		}
		ready, _ := t.shards.Ready()
		for _, s := range ready {
			if err := scan(s, time.Now()); err != nil {
				t.cfg.Logger.Warn("expiring transactions or transactional ids failed", "partition", s.Partition, "error", err)
			}
		}
	}
}

// timeOut aborts the transactions that are overdue. It continues after an error, and returns the first one.
func (s *shard) timeOut(now time.Time) (first error) {
	for _, e := range s.entriesWhere(func(e transaction.Entry) bool { return e.Overdue(now) }) {
		out, err := s.write(s.Context, e.ID, false, transaction.Entry.TimeOut)
		first = cmp.Or(first, err)
		s.t.cfg.Join.Go(func() { s.settleWhenCommitted(out.pending) })
	}
	return first
}

// expireBatchSize is the most transactional ids that one write deletes.
const expireBatchSize = 256

// expireIDs deletes the ids that have expired. It continues after an error, and returns the first one.
func (s *shard) expireIDs(now time.Time) (first error) {
	expire := func(e transaction.Entry) transaction.Step {
		return e.Expire(s.t.cfg.Config().TransactionalIDExpiration, transaction.StepContext{Now: now})
	}
	old := s.entriesWhere(func(e transaction.Entry) bool { return expire(e).Cause == transaction.Expired })
	for some := range slices.Chunk(old, expireBatchSize) {
		pending, err := s.Write(s.Context, func(t *table) (steps []transaction.Step, _ error) {
			for _, e := range some {
				newest, _ := t.newest(e.ID)
				if step := expire(newest); step.Cause == transaction.Expired {
					steps = append(steps, step)
				}
			}
			return steps, nil
		})
		first = cmp.Or(first, err)
		s.t.cfg.Join.Go(func() { s.settleWhenCommitted(pending) })
	}
	return first
}
