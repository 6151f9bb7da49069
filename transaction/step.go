package transaction

import (
	"errors"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// A Step is a state transition: the next entry of a transactional id, and its cause.
type Step struct {
	Entry
	Cause Cause
}

// A Cause says why an entry changes.
type Cause int8

// The causes of steps.
const (
	Unchanged         Cause = iota // the entry does not change, so there is nothing to write
	ProducerRequested              // the id's producer requested the change
	TakenOver                      // another producer has asked for the id
	TimedOut                       // the transaction was open for longer than its timeout
	MarkersWritten                 // every partition has its marker
	Expired                        // the id has been unused for too long
)

// A StepContext holds the inputs of a state transition that come from outside the entry and the request.
type StepContext struct {
	Now     time.Time
	Level   metadata.TransactionVersion // the finalized level of the feature transaction.version
	FreshID int64                       // an unused producer id, or -1, because few transitions need one
}

// ErrNeedsFreshID tells the caller to repeat the call with a StepContext that has a FreshID.
var ErrNeedsFreshID = errors.New("a fresh producer id is needed")

func (e Entry) unchangedStep() Step { return Step{Entry: e} }

func (e Entry) transitionTo(s State, why Cause, at StepContext) Step {
	e.State, e.Updated = s, at.Now
	return Step{e, why}
}
