package suspects

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/brokersim/brokersim/internal/search/traffic"
)

// This file finds out where the programs take their records.

// A target is where a program does a part of its work: a topic, another program, or an effect of Do.
type target struct {
	kind traffic.StepKind
	name string
}

var workKinds = []traffic.StepKind{traffic.WriteSent, traffic.SentToService, traffic.Effect}

func targetOf(e traffic.Event) target {
	if e.Is(traffic.SentToService, traffic.Effect) {
		return target{e.Kind, e.Text}
	}
	return target{traffic.WriteSent, e.Topic}
}

// String completes "before it".
func (t target) String() string {
	switch t.kind {
	case traffic.WriteSent:
		return "wrote to " + t.name
	case traffic.SentToService:
		return "called " + t.name
	default:
		if t.name == "process" {
			return "processed it"
		}
		return fmt.Sprintf("did %q", t.name)
	}
}

// arrivals returns the events in which the record has reached a target.
func (r *record) arrivals(t target) traffic.Events {
	all := r.traces.Effective().Where(func(e traffic.Event) bool { return targetOf(e) == t })
	gone := all.Of(traffic.Removed, traffic.MarkerStored)
	return all.Of(traffic.Stored, traffic.SentToService, traffic.Effect).Where(func(e traffic.Event) bool {
		return !slices.ContainsFunc(gone.After(e), func(g traffic.Event) bool { return g.Range == e.Range })
	})
}

// A reader is a group that reads a topic.
type reader struct{ group, topic string }

// A route is a target of a reader.
type route struct {
	from reader
	to   target
}

// usualTargets returns the targets to which each reader takes at least three of four records that it takes anywhere.
func usualTargets(records []*record, groups map[string]string) map[reader][]target {
	var routes []route
	taken, worked := map[route]map[*record]bool{}, map[reader]map[*record]bool{}
	for _, r := range records {
		for _, fetch := range r.fetches {
			for _, e := range r.traces.After(fetch).By(fetch.Process).Of(workKinds...) {
				way := route{reader{groups[fetch.Program()], r.Topic}, targetOf(e)}
				if taken[way] == nil {
					routes = append(routes, way)
				}
				addTo(taken, way, r)
				addTo(worked, way.from, r)
			}
		}
	}
	usual := map[reader][]target{}
	for _, way := range routes {
		if 4*len(taken[way]) >= 3*len(worked[way.from]) {
			usual[way.from] = append(usual[way.from], way.to)
		}
	}
	return usual
}

func addTo[K comparable](sets map[K]map[*record]bool, key K, r *record) {
	if sets[key] == nil {
		sets[key] = map[*record]bool{}
	}
	sets[key][r] = true
}

// withFailedCalls marks the calls whose server was down, and those that it has rejected with an HTTP status.
func withFailedCalls(events traffic.Events) traffic.Events {
	type link struct{ caller, server string }
	const partsOfOneCall = 2 // more are concurrent calls, whose responses cannot be told apart
	down, open := map[string]bool{}, map[link][]int{}
	for i, e := range events {
		switch e.Kind {
		case traffic.Started, traffic.Ended:
			down[e.Program()] = e.Is(traffic.Ended)
		case traffic.FaultInjected:
			down[e.Fault.Target] = down[e.Fault.Target] || e.Text == "crash"
		case traffic.SentToService:
			events[i].Dropped = e.Dropped || down[e.Text]
			if !events[i].Dropped {
				l := link{e.Program(), e.Text}
				open[l] = append(open[l], i)
			}
		case traffic.Responded:
			l := link{e.Text, e.Program()}
			for _, call := range open[l] {
				if e.Status >= http.StatusBadRequest && len(open[l]) <= partsOfOneCall {
					events[call].Error = fmt.Sprint("status ", e.Status)
				}
			}
			delete(open, l)
		default:
		}
	}
	return events
}
