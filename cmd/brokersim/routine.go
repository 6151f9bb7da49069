package main

import (
	"iter"

	"github.com/brokersim/brokersim/event"
)

// withoutRoutine leaves out the events of transactions that simply commit, of which a program has
// hundreds a second. A commit that another broker has to finish is told, with its end.
func withoutRoutine(events iter.Seq[event.Event]) iter.Seq[event.Event] {
	return func(yield func(event.Event) bool) {
		resumed := map[string]bool{} // by transactional id
		for e := range events {
			id, _ := e.Data["id"].(string)
			routine := false
			switch e.Kind {
			case event.TransactionBegun:
				routine = true
			case event.TransactionPrepared:
				resumed[id], _ = e.Data["resumed"].(bool)
				routine = e.Data["commit"] == true && !resumed[id]
			case event.TransactionEnded:
				routine = e.Data["commit"] == true && !resumed[id]
				delete(resumed, id)
			}
			if !routine && !yield(e) {
				return
			}
		}
	}
}
