package external

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/internal/base/wording"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/internal/search/traffic"
)

// doubts returns the ways in which the first run shows that a pass may mean less than it seems.
func (s *search) doubts() (warnings []string) {
	h, first := s.baseline.history, s.outputs.places[0]
	records := h.Records.Required()
	warnf := func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) }
	if len(h.Other) > 0 && len(s.Outputs) == 0 && s.Check == "" {
		warnf("only stdout is checked, but the program also writes tokens to %s; if those are its results, name the place with --out",
			strings.Join(topicPlaces(h.Other), " and "))
	}
	if !records.AnyIn(first) {
		warnf("no record has a result in %s without faults. If the program rejects every record, its real work is not tested; "+
			"give it records that it accepts with --record or --samples", first)
	}
	if _, compared := h.Records.Early(); s.Expect == traffic.InOrder && compared == 0 {
		warnf("the order is not checked, because no two results of records with the same key are in the same partition or file")
	}
	switch commits := slices.ContainsFunc(s.report.Requests, isCommit) && h.Commits > 0; {
	case !commits && h.Member:
		warnf("the program has joined a group and committed nothing within %v, so no fault hits a commit. Unless it keeps its offsets "+
			"elsewhere, lower auto.commit.interval.ms, or commit.interval.ms in Kafka Streams", firstCommitTime)
	case s.byRequest():
	case !commits:
		warnf("the program commits no offsets to Kafka, so the search cannot check that its position advances")
	case !s.baseline.profile.checksCommits:
		warnf("the program has not committed its last records in time without faults. It may commit by count or rarely, " +
			"so the search does not check that its commits advance")
	}
	if good := h.Records.Where(func(r traffic.Record) bool { return !r.Optional }); 2*len(records) < len(good) {
		warnf("without faults, the program has accepted only %d of %d requests, and the others need no result", len(records), len(good))
	}
	for _, service := range s.services {
		if doubt := s.doubtOf(service.name); doubt != "" {
			warnings = append(warnings, doubt)
		}
	}
	return warnings
}

// doubtPlaces warns if the places are alternatives, but the results of all runs suggest that each should have every record.
// The first run cannot show that, because it ends as soon as the fastest place has the records.
func (s *search) doubtPlaces() {
	if s.All || len(s.outputs.proper) < 2 {
		return
	}
	if places := s.coverage.overlap; len(places) > 0 {
		s.warnf("a record has results in several places (%s). One place is enough to pass, so a loss in another goes unnoticed; "+
			"--all expects each record in all of them", strings.Join(places, " and "))
	}
	for _, place := range s.outputs.proper[1:] { // doubts covers the first
		if s.report.Results[place] == 0 {
			s.warnf("no run had a result in %s. If each record must be there, give --all; if it is for failed records, name it with --dead-letters",
				describePlaces([]string{place}, ""))
		}
	}
}

// doubtOf says why the faults at a service may miss the program's work, or returns "".
func (s *search) doubtOf(service string) string {
	reached := func(object string) bool {
		return slices.ContainsFunc(s.instanceNames(), func(name string) bool { return s.baseline.outcome.Survey.Counts[explore.Hears(name, object)] > 0 })
	}
	const blind = "so the faults there hit arbitrary requests, and a replay may hit others"
	switch {
	case !reached(service):
		return fmt.Sprintf("the program bypasses the relay of %s, or gets no response through it, so that server gets no faults; "+
			"give the program {%[1]s} as the server's address", service)
	case reached(stepName(service, 1)):
		return ""
	case slices.Contains(s.baseline.profile.encrypted, service):
		return fmt.Sprintf("TLS hides the tokens in the traffic to %s, %s; turn it off, as with sslmode=disable", service, blind)
	}
	return fmt.Sprintf("no token is visible in the traffic to %s, %s. "+
		"If that server gets records, turn compression off, and check that no connection bypasses {%[1]s}", service, blind)
}

// doubtPass warns, once each, of signs that a program which has passed a run was not well.
func (s *search) doubtPass(res result) {
	c, schedule := &s.coverage, oneLine(res.outcome.Schedule)
	ends, hadFaults := len(res.history.StepsOf(traffic.Ended)), len(res.outcome.Injected()) > 0
	if !hadFaults && ends >= s.Instances && !c.exits { // the join of each further instance may end one
		c.exits = true
		s.warnf("the program has ended %s without any fault, although it has lost nothing, under: %s", wording.Plural(ends, "time"), schedule)
	}
	if !hadFaults || c.diverts || len(s.outputs.places) < 2 {
		return
	}
	first, records := s.outputs.places[0], res.history.Records.Required()
	elsewhere := func(r traffic.Record) bool { return !slices.Contains(r.Results.Places, first) }
	last := records[max(0, len(records)-2*s.Partitions):]
	if !last.AnyIn(first) && !slices.ContainsFunc(s.baseline.history.Records.Required(), elsewhere) {
		c.diverts = true
		s.warnf("no record that came after the faults has reached %s, so the program may not recover from: %s", first, schedule)
	}
}
