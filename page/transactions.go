package page

import (
	"fmt"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
)

// mostRoutine is how many routine events in a row get a line: those of two transactions. A busy
// producer has thousands a second, which would bury all else and then push it out of the run.
const mostRoutine = 6

// pauseMS without a routine event end such a row: who tries transactions by hand sees each of them.
const pauseMS = 2000

// routine reports whether an event is a step of a transaction that goes well.
func routine(e brokersim.Event) bool {
	switch e.Kind {
	case event.TransactionBegun:
		return true
	case event.TransactionPrepared, event.TransactionEnded:
		return e.Data["commit"] == true && e.Data["resumed"] != true
	}
	return false
}

// A stretch is the routine events since the newest event of another kind, or the newest pause.
type stretch struct {
	events int
	ms     float64 // the time of the newest

	// Of those that got no line:
	set       tree // what they changed that no line has yet
	committed int  // how many were the end of a transaction
}

// absorbs reports whether an event is left without a line.
func (s *stretch) absorbs(e brokersim.Event, ms float64) bool {
	if !routine(e) {
		return false
	}
	s.ms = ms
	if s.events++; s.events <= mostRoutine {
		return false
	}
	if s.set == nil {
		s.set = tree{}
	}
	merge(s.set, foldTransaction(e))
	if e.Kind == event.TransactionEnded {
		s.committed++
	}
	return true
}

// endStretch adds the one line that stands for all events that got none.
func (r *Recorder) endStretch(t *run) {
	s := t.stretch
	t.stretch = stretch{}
	l := line{MS: s.ms, Set: s.set}
	if s.committed > 0 {
		l.Kind, l.Say = "transactions.committed", fmt.Sprintf("%d more transactions are committed", s.committed)
		if s.committed == 1 {
			l.Say = "1 more transaction is committed"
		}
		l.Why = "Each was begun, decided and marked like those before, and nothing else happened meanwhile."
	}
	if l.Say != "" || l.Set != nil {
		r.append(t, l)
	}
}

// foldTransaction returns what a step of a transaction changes. Whoever tells of it is its broker.
func foldTransaction(e brokersim.Event) tree {
	outcome := "Abort"
	if e.Data["commit"] == true {
		outcome = "Commit"
	}
	state := "Ongoing"
	switch e.Kind {
	case event.TransactionPrepared:
		state = "Prepare" + outcome
	case event.TransactionEnded:
		state = "Complete" + outcome
	}
	return one(tree{"state": state, "broker": numberOf(e.Node)}, "transactions", fmt.Sprint(e.Data["id"]))
}
