package transaction

import (
	"time"

	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
)

// Init gives the id to a producer. has is what that producer was so far (KIP-360), or
// metadata.NoProducer for a program that has just started, which fences whoever had the id.
//
// If a transaction is open, the step is its abort, and the producer has to ask again when that is
// complete. Otherwise the step leads to Empty, and its Producer is the answer.
func (e Entry) Init(has metadata.Producer, timeout time.Duration, at Moment) (Step, error) {
	why, goesOn := Asked, has != metadata.NoProducer
	if !goesOn && e.State != Dead && !e.ousted {
		why = TakenOver
	}
	switch {
	case e.State.Prepared():
		return Step{}, e.refuse(metadata.ErrConcurrentTransactions)
	case goesOn && e.State != Dead && has != e.Producer && has != e.Last:
		return Step{}, e.fenced(has)
	case e.State == Ongoing && guard.FenceAborts.Holds():
		e.ousted = why == TakenOver
		return e.fence(why, at)
	}
	next := Entry{ID: e.ID, Producer: e.Producer, Last: has, NextID: -1, Timeout: timeout}
	switch {
	case goesOn && has == e.Last: // it has not heard of its present epoch
	case e.State != Dead && e.Producer.Epoch < lastEpoch:
		next.Producer.Epoch++
	case at.FreshID < 0:
		return Step{}, ErrNeedsFreshID
	default:
		next.Producer = metadata.Producer{ID: at.FreshID}
	}
	return next.to(Empty, why, at), nil
}

// Expire forgets an id that has had no transaction for so long.
func (e Entry) Expire(after time.Duration, at Moment) Step {
	if (e.State == Empty || e.State.Complete()) && at.Now.Sub(e.Updated) >= after {
		return Step{Unknown(e.ID), Expired}
	}
	return e.unchanged()
}
