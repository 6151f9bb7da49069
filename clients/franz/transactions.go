package franz

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/history"
)

// Transactions is an option for one transactional client, whose transactions must all be ended through it.
type Transactions struct {
	kgo.Opt
	reporter *reporter
}

// ReportTransactions is like [Report], but also reports the outcome of each transaction. The history can then also
// find lost commits, dirty reads, partly committed transactions, and inputs that a session has skipped or repeated.
//
//	tx := franz.ReportTransactions(c.Records(), "shop", franz.ByValue)
//	shop := franz.Client(t, c, tx, kgo.TransactionalID("shop"))
//	... begin and produce as ever, and then
//	err := tx.End(ctx, kgo.TryCommit)
func ReportTransactions(h *history.Records, name string, id ID) *Transactions {
	p := newReporter(h, name, id)
	p.reportsOutcomes = true
	return &Transactions{Opt: kgo.WithHooks(p), reporter: p}
}

var errOptionMissing = errors.New("the client does not report here: add the result of franz.ReportTransactions to its options")

// End flushes or aborts what the client has buffered, and calls its EndTransaction.
func (t *Transactions) End(ctx context.Context, commit kgo.TransactionEndTry) error {
	cl := t.reporter.client
	if cl == nil {
		return errOptionMissing
	}
	emptyBuffer := cl.AbortBufferedRecords
	if commit {
		emptyBuffer = cl.Flush
	}
	if err := emptyBuffer(ctx); err != nil {
		return err
	}
	tx, _ := t.reporter.reportEnding(commit)
	err := cl.EndTransaction(ctx, commit)
	t.reporter.ended(tx, commit, err == nil)
	return err
}

// EndSession calls the session's End. The records polled since the previous call are reported as the transaction's
// input.
func (t *Transactions) EndSession(ctx context.Context, s *kgo.GroupTransactSession, commit kgo.TransactionEndTry) (committed bool, err error) {
	if t.reporter.client != s.Client() {
		return false, errOptionMissing
	}
	tx, inputs := t.reporter.reportEnding(commit)
	for _, in := range inputs {
		tx.Consumed(t.reporter.group, in.topic, in.partition, in.offset)
	}
	committed, err = s.End(ctx, commit)
	t.reporter.ended(tx, commit, err == nil && committed == bool(commit))
	return committed, err
}

// reportEnding reports that the open transaction is about to be ended, and returns it with its inputs.
func (rep *reporter) reportEnding(commit kgo.TransactionEndTry) (*history.Transaction, []input) {
	rep.mu.Lock()
	defer rep.mu.Unlock()
	tx, inputs := rep.openLocked(), rep.polled
	rep.polled = nil
	if commit {
		tx.Committing()
	}
	return tx, inputs
}

// ended reports the outcome if it is the one that was requested. Otherwise the outcome stays unknown, because a
// commit that seemed to fail may have taken effect before the abort that followed it.
func (rep *reporter) ended(tx *history.Transaction, commit kgo.TransactionEndTry, asAsked bool) {
	rep.mu.Lock()
	defer rep.mu.Unlock()
	rep.open = nil
	if asAsked && commit == kgo.TryCommit {
		tx.Committed()
	} else if asAsked {
		tx.Aborted()
	}
}
