package transaction

import (
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// End prepares the commit or abort of p's transaction. A retry of a request that was already executed changes
// nothing. With TV2, the response carries the step's Successor.
func (e Entry) End(p metadata.Producer, commit bool, v metadata.TransactionVersion, at StepContext) (Step, error) {
	if v < metadata.TV2 {
		return e.endTV1(p, commit, at)
	}
	if e.State.Prepared() { // This check comes first, because p may be the producer of the next transaction (KAFKA-18464).
		return Step{}, e.stateError(metadata.ErrConcurrentTransactions)
	}
	if e.State.Complete() && p == e.Last && p != metadata.NoProducer {
		return e.endRetried(commit)
	}
	if err := e.ownedBy(p); err != nil {
		return Step{}, err
	}
	if e.State != Ongoing {
		if commit {
			return Step{}, e.stateError(metadata.ErrInvalidTxnState)
		}
		e.Started = at.Now // Allow the abort: a producer without a response cannot know whether a transaction has begun.
	}
	return e.prepareNextEpoch(commit, ProducerRequested, at)
}

// endTV1 implements End for TV1, which keeps the epoch.
func (e Entry) endTV1(p metadata.Producer, commit bool, at StepContext) (Step, error) {
	if err := e.Verify(p); err != nil {
		return Step{}, err
	}
	if e.State != Ongoing {
		return e.endRetried(commit)
	}
	return e.prepare(commit, metadata.TV0, ProducerRequested, at), nil
}

// endRetried handles an EndTxn that can only be a retry. It succeeds if the transaction ended with the same outcome.
func (e Entry) endRetried(commit bool) (Step, error) {
	if !e.State.Complete() || e.State.Commits() != commit {
		return Step{}, e.stateError(metadata.ErrInvalidTxnState)
	}
	return e.unchangedStep(), nil
}

// Overdue reports whether a transaction has been open for longer than its timeout.
func (e Entry) Overdue(now time.Time) bool {
	return e.State == Ongoing && now.Sub(e.Started) > e.Timeout
}

// TimeOut aborts a transaction that is Overdue.
func (e Entry) TimeOut(at StepContext) (Step, error) {
	if !e.Overdue(at.Now) {
		return e.unchangedStep(), nil
	}
	return e.fence(TimedOut, at)
}

// fence aborts the open transaction in the next epoch, so that no leader accepts another batch of it.
// With TV2 the producer can continue after it has aborted too; with TV1 it is fenced permanently.
func (e Entry) fence(why Cause, at StepContext) (Step, error) {
	if at.Level >= metadata.TV2 {
		return e.prepareNextEpoch(false, why, at)
	}
	e.Producer.Epoch++
	return e.prepare(false, metadata.TV0, why, at), nil
}

func (e Entry) prepareNextEpoch(commit bool, why Cause, at StepContext) (Step, error) {
	if e.Producer.Epoch == lastEpoch {
		if at.FreshID < 0 {
			return Step{}, ErrNeedsFreshID
		}
		e.NextID = at.FreshID
	}
	e.Last = e.Producer
	e.Producer.Epoch++
	return e.prepare(commit, metadata.TV2, why, at), nil
}

func (e Entry) prepare(commit bool, v metadata.TransactionVersion, why Cause, at StepContext) Step {
	e.Version = v
	if commit {
		return e.transitionTo(PrepareCommit, why, at)
	}
	return e.transitionTo(PrepareAbort, why, at)
}

// LongestPrepare returns the Prepare step with the longest record that can follow an Ongoing entry.
func (e Entry) LongestPrepare() Step {
	step, _ := e.prepareNextEpoch(false, ProducerRequested, StepContext{Now: e.Updated}) // with a FreshID, here 0, it cannot fail
	return step
}

// Marker returns the marker that the transaction coordinator of the given epoch writes to every partition of a
// prepared transaction.
func (e Entry) Marker(coordinatorEpoch int32) metadata.Marker {
	return metadata.Marker{Producer: e.Producer, Commit: e.State.Commits(), CoordinatorEpoch: coordinatorEpoch, Version: e.Version}
}

// Successor returns the producer of the next transaction.
func (e Entry) Successor() metadata.Producer {
	if e.NextID >= 0 {
		return metadata.Producer{ID: e.NextID}
	}
	return e.Producer
}

// Complete ends a prepared transaction whose partitions all have their marker.
func (e Entry) Complete(at StepContext) (Step, error) {
	if !e.State.Prepared() {
		return Step{}, e.stateError(metadata.ErrInvalidTxnState)
	}
	e.Producer, e.NextID, e.Partitions = e.Successor(), -1, nil
	if e.State.Commits() {
		return e.transitionTo(CompleteCommit, MarkersWritten, at), nil
	}
	return e.transitionTo(CompleteAbort, MarkersWritten, at), nil
}
