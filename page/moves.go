package page

import (
	"slices"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/payload"
)

// foldReassignment returns the patch that the start, completion or cancellation of a reassignment applies to a partition.
func foldReassignment(part tree, e brokersim.Event) tree {
	move := payload.Of[payload.Reassignment](e.Data)
	from, to := move.From, move.To
	if e.Kind == event.ReassignmentBegun {
		removing := except(part["on"], ids(to))
		return tree{"on": append(ids(to), removing...), "adding": except(ids(to), ids(from)), "removing": removing}
	}
	if e.Kind == event.ReassignmentCancelled {
		to = from
	}
	among := func(list any) []any { return except(list, except(list, ids(to))) }
	return tree{"on": ids(to), "isr": among(part["isr"]), "elr": among(part["elr"]), "adding": nil, "removing": nil}
}

// except returns the ids in list that are not in some.
func except(list any, some []any) []any {
	all, _ := list.([]any)
	return slices.DeleteFunc(append([]any{}, all...), func(id any) bool { return slices.Contains(some, id) })
}
