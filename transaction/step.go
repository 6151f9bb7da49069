package transaction

import (
	"errors"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// A Step is a decision: the next entry of an id, and why.
type Step struct {
	Entry
	Cause Cause
}

// A Cause says why an entry changes.
type Cause int8

// The causes of steps.
const (
	Unchanged Cause = iota // it does not: there is nothing to write
	Asked                  // its producer has asked for it
	TakenOver              // another producer has asked for the id
	TimedOut               // the transaction was open for longer than its timeout
	Marked                 // every partition has its marker
	Expired                // nobody has used the id for too long
)

// A Moment is what a decision needs to know of the world.
type Moment struct {
	Now     time.Time
	Level   metadata.TransactionVersion // the finalized one
	FreshID int64                       // a producer id that nobody has, or -1: few decisions need one
}

// ErrNeedsFreshID asks for the same decision at a moment that has a FreshID.
var ErrNeedsFreshID = errors.New("a fresh producer id is needed")

func (e Entry) unchanged() Step { return Step{Entry: e} }

func (e Entry) to(s State, why Cause, at Moment) Step {
	e.State, e.Updated = s, at.Now
	return Step{e, why}
}
