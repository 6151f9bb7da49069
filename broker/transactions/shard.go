package transactions

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/transaction"
)

// A shard serves the transactional ids of one partition of __transaction_state while this broker leads
// the partition in one leader epoch. That epoch is the coordinator epoch of its markers.
type shard struct {
	*shards.Shard[table, transaction.Step]
	t *Transactions
	// marked maps each transactional id whose markers are being sent to the partitions that already have
	// theirs. Like the table, it is accessed only within View and Write.
	marked map[string][]transaction.Partition
}

func (t *Transactions) newShard(l *shards.Leadership) *shard {
	return &shard{Shard: shards.NewShard(l, format), t: t, marked: map[string][]transaction.Partition{}}
}

// OnLoad finishes the transactions that a previous transaction coordinator prepared.
func (s *shard) OnLoad() {
	s.View(func(t *table) {
		s.emitLoaded(t)
		for _, e := range t.entriesWhere(func(e transaction.Entry) bool { return e.State.Prepared() }) {
			if _, ours := s.marked[e.ID]; !ours && guard.ResendMarkers.Holds() {
				s.emitResumed(e)
				s.startMarkers(e)
			}
		}
	})
}

// A decision computes the next step of an entry. It is a method of [transaction.Entry], bound to a request's arguments.
type decision func(transaction.Entry, transaction.StepContext) (transaction.Step, error)

// A decisionResult is the outcome of a decision. It must not be sent to a client before offset is committed.
type decisionResult struct {
	entry     transaction.Entry
	rejection error
	offset    int64                // of the id's newest record; -1 if that is committed
	pending   *shards.PendingWrite // nil if nothing was written
}

// step runs a decision, and returns once the new entry, or the entry that caused a rejection, is committed.
func (s *shard) step(ctx context.Context, id string, d decision) (transaction.Entry, error) {
	out, err := s.write(ctx, id, s.t.cfg.Config().Strict, d)
	switch {
	case errors.Is(err, metadata.ErrMessageTooLarge):
		s.reportTooLarge(id)
	case err != nil || !guard.RespondAfterPrepare.Holds():
	case out.pending != nil:
		if err = out.pending.Await(ctx); err != nil {
			s.t.cfg.Join.Go(func() { s.settleWhenCommitted(out.pending) })
		}
	case out.offset >= 0:
		err = s.AwaitCommitted(ctx, out.offset+1)
	}
	if err != nil {
		return transaction.Entry{}, err
	}
	s.handleCommittedSteps(out.offset)
	return out.entry, out.rejection
}

// write runs a decision and appends its step, if there is one. With oneAtATime it fails, as Kafka does,
// while the id's previous step is not committed.
func (s *shard) write(ctx context.Context, id string, oneAtATime bool, d decision) (out decisionResult, err error) {
	at := transaction.StepContext{FreshID: -1}
	for {
		out.pending, err = s.Write(ctx, func(t *table) ([]transaction.Step, error) {
			before, offset := t.newest(id)
			if offset >= 0 && oneAtATime {
				return nil, fmt.Errorf("%w: the last step of %q is not committed", metadata.ErrConcurrentTransactions, id)
			}
			at.Now, at.Level = time.Now(), s.t.cfg.Image().TransactionVersion()
			step, rejection := d(before, at)
			out = decisionResult{entry: step.Entry, rejection: rejection, offset: offset}
			switch {
			case step.Cause == transaction.Unchanged:
				return nil, nil
			case step.State == transaction.Ongoing && !s.Fits(step.LongestPrepare()):
				return nil, fmt.Errorf("%w: the Prepare record of %q", metadata.ErrMessageTooLarge, id)
			}
			return []transaction.Step{step}, nil
		})
		if out.pending != nil {
			out.offset = out.pending.Offset()
		}
		if err != nil || !errors.Is(out.rejection, transaction.ErrNeedsFreshID) {
			return out, err
		}
		if at.FreshID, err = s.t.freshID(ctx); err != nil {
			return out, err
		}
	}
}

// settleWhenCommitted waits until a write that no client waits for is committed, and then calls handleCommittedSteps.
func (s *shard) settleWhenCommitted(p *shards.PendingWrite) {
	if p != nil && p.Survives() {
		s.handleCommittedSteps(p.Offset())
	}
}

// handleCommittedSteps emits the events and starts the markers for the steps up to a committed offset. Each step is
// handled once and in order, by the first call that covers it.
func (s *shard) handleCommittedSteps(offset int64) {
	s.View(func(t *table) {
		t.commit(offset, func(before transaction.Entry, step transaction.Step) {
			s.emitStep(before, step)
			if step.State.Prepared() {
				s.startMarkers(step.Entry)
			} else {
				delete(s.marked, step.ID)
			}
		})
	})
}

// awaitIdle waits until the next step of an id would not be rejected with CONCURRENT_TRANSACTIONS. It returns
// false if the deadline passes or ctx ends first.
func (s *shard) awaitIdle(ctx context.Context, id string, deadline time.Time) bool {
	for {
		var changed <-chan struct{}
		s.View(func(t *table) {
			if e, offset := t.newest(id); e.State.Prepared() || offset >= 0 && s.t.cfg.Config().Strict {
				changed = t.changed(id)
			}
		})
		if changed == nil {
			return true
		}
		select {
		case <-changed:
		case <-time.After(time.Until(deadline)):
			return false
		case <-ctx.Done():
			return false
		}
	}
}
