package transaction

import (
	"time"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// Init handles InitProducerId. has is the producer's current id and epoch (KIP-360), or metadata.NoProducer
// for a newly started producer, which fences the previous user of the transactional id.
//
// If a transaction is open, the step aborts it, and the producer has to retry when the abort is complete.
// Otherwise the step leads to Empty, and the response carries its Producer.
func (e Entry) Init(has metadata.Producer, timeout time.Duration, at StepContext) (Step, error) {
	why, resumes := ProducerRequested, has != metadata.NoProducer
	if !resumes && e.State != Dead && !e.takenOver {
		why = TakenOver
	}
	switch {
	case e.State.Prepared():
		return Step{}, e.stateError(metadata.ErrConcurrentTransactions)
	case resumes && e.State != Dead && has != e.Producer && has != e.Last:
		return Step{}, e.fenced(has)
	case e.State == Ongoing && guard.FenceAborts.Holds():
		e.takenOver = why == TakenOver
		return e.fence(why, at)
	}
	next := Entry{ID: e.ID, Producer: e.Producer, Last: has, NextID: -1, Timeout: timeout}
	switch {
	case resumes && has == e.Last: // The producer does not know its current epoch yet, so return that one.
	case e.State != Dead && e.Producer.Epoch < lastEpoch:
		next.Producer.Epoch++
	case at.FreshID < 0:
		return Step{}, ErrNeedsFreshID
	default:
		next.Producer = metadata.Producer{ID: at.FreshID}
	}
	return next.transitionTo(Empty, why, at), nil
}

// Expire deletes an id that has no open transaction and has not been updated for the given duration.
func (e Entry) Expire(after time.Duration, at StepContext) Step {
	if (e.State == Empty || e.State.Complete()) && at.Now.Sub(e.Updated) >= after {
		return Step{UnknownEntry(e.ID), Expired}
	}
	return e.unchangedStep()
}
