package transactions

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/transaction"
)

// A shard serves the transactional ids of one partition of __transaction_state while this broker leads
// the partition in one leader epoch. That epoch is the coordinator epoch of its markers.
type shard struct {
	*shards.Shard[table, transaction.Step]
	t *Transactions
	// marked has every id whose markers are being sent, with the partitions that have theirs. It is
	// guarded as the table is, by View and Write.
	marked map[string][]transaction.Partition
}

func (t *Transactions) newShard(l *shards.Leadership) *shard {
	return &shard{Shard: shards.NewShard(l, format), t: t, marked: map[string][]transaction.Partition{}}
}

// OnLoad finishes the transactions that an earlier broker of their ids has decided.
func (s *shard) OnLoad() {
	s.View(func(t *table) {
		s.tellLoaded(t)
		for _, e := range t.where(func(e transaction.Entry) bool { return e.State.Prepared() }) {
			if _, ours := s.marked[e.ID]; !ours && guard.MarkAgain.Holds() {
				s.tellResumed(e)
				s.beginMarking(e)
			}
		}
	})
}

// A decision is a method of [transaction.Entry], with the arguments of a request.
type decision func(transaction.Entry, transaction.Moment) (transaction.Step, error)

// decided is the outcome of a decision, of which nobody may be told before offset is committed.
type decided struct {
	entry   transaction.Entry
	refusal error
	offset  int64           // of the id's newest record; -1 if that is committed
	pending *shards.Pending // nil if nothing was written
}

// step makes a decision, and returns when that is committed, or what it was refused by.
func (s *shard) step(ctx context.Context, id string, d decision) (transaction.Entry, error) {
	out, err := s.write(ctx, id, s.t.cfg.Config().Strict, d)
	switch {
	case errors.Is(err, metadata.ErrMessageTooLarge):
		s.reportTooLarge(id)
	case err != nil || !guard.AnswerAfterPrepare.Holds():
	case out.pending != nil:
		if err = out.pending.Await(ctx); err != nil {
			s.t.cfg.Join.Go(func() { s.seeThrough(out.pending) })
		}
	case out.offset >= 0:
		err = s.AwaitCommitted(ctx, out.offset+1)
	}
	if err != nil {
		return transaction.Entry{}, err
	}
	s.settle(out.offset)
	return out.entry, out.refusal
}

// write makes a decision and appends its step, if it has one. With oneAtATime, which is Kafka's way,
// it fails while the step before is not committed.
func (s *shard) write(ctx context.Context, id string, oneAtATime bool, d decision) (out decided, err error) {
	at := transaction.Moment{FreshID: -1}
	for {
		out.pending, err = s.Write(ctx, func(t *table) ([]transaction.Step, error) {
			before, offset := t.newest(id)
			if offset >= 0 && oneAtATime {
				return nil, fmt.Errorf("%w: the last step of %q is not committed", metadata.ErrConcurrentTransactions, id)
			}
			at.Now, at.Level = time.Now(), s.t.cfg.Image().TransactionVersion()
			step, refusal := d(before, at)
			out = decided{entry: step.Entry, refusal: refusal, offset: offset}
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
		if err != nil || !errors.Is(out.refusal, transaction.ErrNeedsFreshID) {
			return out, err
		}
		if at.FreshID, err = s.t.freshID(ctx); err != nil {
			return out, err
		}
	}
}

// seeThrough settles a write for which no client waits, whenever it is committed.
func (s *shard) seeThrough(p *shards.Pending) {
	if p != nil && p.Survives() {
		s.settle(p.Offset())
	}
}

// settle does what follows from the steps up to an offset, which is committed: once for each step,
// and in their order, whoever calls it first.
func (s *shard) settle(offset int64) {
	s.View(func(t *table) {
		t.commit(offset, func(before transaction.Entry, step transaction.Step) {
			s.tell(before, step)
			if step.State.Prepared() {
				s.beginMarking(step.Entry)
			} else {
				delete(s.marked, step.ID)
			}
		})
	})
}

// awaitIdle waits until the next step of an id would not be refused as concurrent. It returns false if
// it is late first.
func (s *shard) awaitIdle(ctx context.Context, id string, late time.Time) bool {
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
		case <-time.After(time.Until(late)):
			return false
		case <-ctx.Done():
			return false
		}
	}
}
