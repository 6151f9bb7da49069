package transaction

import (
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// End decides p's transaction. If the request has been carried out before, nothing changes. With TV2
// the Successor of the step is the answer.
func (e Entry) End(p metadata.Producer, commit bool, v metadata.TransactionVersion, at Moment) (Step, error) {
	if v < metadata.TV2 {
		return e.endInEpoch(p, commit, at)
	}
	if e.State.Prepared() { // before all else: p may be the producer that comes after it (KAFKA-18464)
		return Step{}, e.refuse(metadata.ErrConcurrentTransactions)
	}
	if e.State.Complete() && p == e.Last && p != metadata.NoProducer {
		return e.endedAs(commit)
	}
	if err := e.ownedBy(p); err != nil {
		return Step{}, err
	}
	if e.State != Ongoing {
		if commit {
			return Step{}, e.refuse(metadata.ErrInvalidTxnState)
		}
		e.Started = at.Now // a producer that had no answer cannot know whether a leader has begun one for it
	}
	return e.prepareNextEpoch(commit, Asked, at)
}

// endInEpoch is End with TV1.
func (e Entry) endInEpoch(p metadata.Producer, commit bool, at Moment) (Step, error) {
	if err := e.Verify(p); err != nil {
		return Step{}, err
	}
	if e.State != Ongoing {
		return e.endedAs(commit)
	}
	return e.prepare(commit, metadata.TV0, Asked, at), nil
}

// endedAs answers a request that can only be a repeated one.
func (e Entry) endedAs(commit bool) (Step, error) {
	if !e.State.Complete() || e.State.Commits() != commit {
		return Step{}, e.refuse(metadata.ErrInvalidTxnState)
	}
	return e.unchanged(), nil
}

// Overdue reports whether a transaction has been open for longer than its timeout.
func (e Entry) Overdue(now time.Time) bool {
	return e.State == Ongoing && now.Sub(e.Started) > e.Timeout
}

// TimeOut aborts a transaction that is Overdue.
func (e Entry) TimeOut(at Moment) (Step, error) {
	if !e.Overdue(at.Now) {
		return e.unchanged(), nil
	}
	return e.fence(TimedOut, at)
}

// fence aborts the open transaction in the next epoch, so that no leader takes another batch of it.
// With TV2 its producer can go on after an abort of its own; with TV1 it is fenced for good.
func (e Entry) fence(why Cause, at Moment) (Step, error) {
	if at.Level >= metadata.TV2 {
		return e.prepareNextEpoch(false, why, at)
	}
	e.Producer.Epoch++
	return e.prepare(false, metadata.TV0, why, at), nil
}

func (e Entry) prepareNextEpoch(commit bool, why Cause, at Moment) (Step, error) {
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

func (e Entry) prepare(commit bool, v metadata.TransactionVersion, why Cause, at Moment) Step {
	e.Version = v
	if commit {
		return e.to(PrepareCommit, why, at)
	}
	return e.to(PrepareAbort, why, at)
}

// LongestPrepare returns the decision with the longest record that can follow an Ongoing entry.
func (e Entry) LongestPrepare() Step {
	step, _ := e.prepareNextEpoch(false, Asked, Moment{Now: e.Updated}) // with a FreshID, here 0, it cannot fail
	return step
}

// Marker returns what every partition of a prepared transaction must be told, by the id's broker in
// that leader epoch.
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
func (e Entry) Complete(at Moment) (Step, error) {
	if !e.State.Prepared() {
		return Step{}, e.refuse(metadata.ErrInvalidTxnState)
	}
	e.Producer, e.NextID, e.Partitions = e.Successor(), -1, nil
	if e.State.Commits() {
		return e.to(CompleteCommit, Marked, at), nil
	}
	return e.to(CompleteAbort, Marked, at), nil
}
