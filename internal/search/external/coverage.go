package external

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brokersim/brokersim/internal/base/wording"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/internal/search/traffic"
)

// This file says how much a pass is worth: what the search has exercised, and what it has not tried.

// coverage is what the runs have exercised, beyond the numbers in the report.
type coverage struct {
	injected map[string]bool // for each planned kind at a request, such as "crash at Fetch": whether it took place
	hit      []string        // the kinds of request at which a fault took place, before the request or its response
	misses   []explore.Miss  // of the newest run that had any
	backlog  int             // the largest
	gaps     bool
	excuses  map[string]*excused
	exits    bool               // the program has ended in a run without faults
	diverts  bool               // its last records in a run have missed the first place
	steps    []string           // of services, at which a fault took place
	overlap  []string           // the places of a record that is in several, without those for dead letters
	leftOut  []explore.Schedule // by --runs or --max-time
}

// excused has the runs whose failure is only a warning, for one reason.
type excused struct {
	runs  int
	first explore.Schedule
	logs  []string // of the first
}

const endOfFaults = "the run fed its last records"

// count adds a run to the report.
func (s *search) count(res result) {
	r, c, schedule := &s.report, &s.coverage, res.outcome.Schedule
	r.Runs++
	r.Records += len(res.history.Records)
	r.Optional += len(res.history.Records) - len(res.history.Records.Required())
	for _, record := range res.history.Records {
		for _, place := range record.Results.Places {
			r.Results[place]++
		}
		if places := s.outputs.withoutDeadLetters(record.Results.Places); len(places) > 1 {
			c.overlap = places
		}
	}
	for _, f := range res.outcome.Injected() {
		r.Faults[f.Kind]++
		if serviceAt(f.Point) != "" && !slices.Contains(c.steps, f.Point.Object) {
			c.steps = append(c.steps, f.Point.Object)
		}
		if request := f.Point.Object; slices.Contains(r.Requests, request) && !slices.Contains(c.hit, request) {
			c.hit = append(c.hit, request)
		}
	}
	// A correct program never commits early, so such a fault is not missed.
	misses := slices.DeleteFunc(res.outcome.Misses(), func(m explore.Miss) bool { return m.Point == explore.CommitsEarly(m.Point.Actor) })
	if len(misses) > 0 {
		c.misses = misses
	}
	if faults := schedule.Faults; len(faults) == 1 && faults[0].Point == explore.Sends(faults[0].Point.Actor, faults[0].Point.Object) {
		key := faults[0].Kind + " at " + faults[0].Point.Object
		c.injected[key] = c.injected[key] || len(misses) == 0 || misses[0].Why == explore.NotPossible
	}
	if res.excuse != "" {
		if c.excuses[res.excuse] == nil {
			logs, _ := s.save(res)
			c.excuses[res.excuse] = &excused{first: schedule, logs: logs}
		}
		c.excuses[res.excuse].runs++
	}
	if res.passed() {
		r.Passed++
		s.doubtPass(res)
		c.backlog = max(c.backlog, schedule.Input.Backlog)
		c.gaps = c.gaps || schedule.Input.Gaps
	}
	if res.knownStall != "" {
		s.knownStalls++
	}
}

// checkCoverage says what a search that has passed could not test. It returns an error if that is everything.
func (s *search) checkCoverage() error {
	r, c := s.report, s.coverage
	if len(r.Faults) == 0 && (len(c.misses) > 0 || s.replay == nil) {
		reason := "--only and --skip leave no fault that fits the program's requests"
		if len(c.misses) > 0 {
			reason = c.misses[0].Explain(endOfFaults)
		}
		return fmt.Errorf("no fault took place in %s, so the search has tested nothing: %s", wording.Plural(r.Runs, "run"), reason)
	}
	if s.knownStalls == r.Runs {
		return fmt.Errorf("no run has reached its end, so the search has tested nothing: %s", strings.Join(slices.Sorted(maps.Keys(c.excuses)), "; "))
	}
	s.doubtPlaces()
	missed := slices.DeleteFunc(slices.Sorted(maps.Keys(c.injected)), func(key string) bool { return c.injected[key] })
	if len(missed) > 0 {
		s.warnf("these faults did not take place, because the program did not send the request in their runs: %s", strings.Join(missed, ", "))
	}
	if s.replay != nil && len(c.misses) > 0 {
		s.warnf("in a run, a fault did not take place: %s", c.misses[0].Explain(endOfFaults))
	}
	return nil
}

// untried returns what a search that has passed has not tried, each with the flag that would.
func (s *search) untried() (lines []string) {
	if s.replay != nil {
		return []string{"any other schedule: leave out --replay"}
	}
	add := func(applies bool, line string) {
		if applies {
			lines = append(lines, line)
		}
	}
	if left := s.coverage.leftOut; len(left) > 0 {
		flag := "--runs"
		if s.timeIsUp {
			flag = "--max-time"
		}
		lines = append(lines, fmt.Sprintf("%s (%s): raise %s", wording.Plural(len(left), "further run"), describeSchedules(left), flag))
	}
	add(len(s.Only)+len(s.Skip) > 0, "the other kinds of faults: leave out --only and --skip")
	add(!s.Backlog, "a backlog: --backlog")
	add(!s.Gaps && !s.byRequest(), "gaps between offsets: --gaps")
	add(len(s.services) == 0, "faults at a database or another server: --service")
	add(s.byRequest() && !s.Retry, "a client that repeats its requests: --retry")
	add(len(s.instanceNames()) == 1, "several instances, and a rebalance between them: --instances 2")
	add(!s.BadRecords, "malformed records and tombstones: --bad-records")
	add(!s.FirstDeployment && s.baseline.history.Member, "a group without committed offsets: --first-deployment")
	add(!s.All && len(s.outputs.proper) > 1, "a check that each record is in every place: --all")
	add(s.Expect != traffic.Once, "a check for duplicates: --expect once")
	add(s.Expect != traffic.InOrder, "a check of the order: --expect in-order")
	add(!s.RealTimeouts, fmt.Sprintf("faults of brokers and programs that last more than %v: --real-timeouts", longestShortened))
	add(s.Runs <= s.systematicRuns, fmt.Sprintf("random combinations of faults: --runs %d", s.systematicRuns+100))
	return lines
}

// describeSchedules counts schedules by their first fault.
func describeSchedules(schedules []explore.Schedule) string {
	counts := map[string]int{}
	for _, s := range schedules {
		if len(s.Faults) == 0 {
			counts["input alone"]++
		} else {
			counts[s.Faults[0].Kind]++
		}
	}
	return listCounts(counts)
}

func listCounts(counts map[string]int) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%s %d", name, counts[name]))
	}
	return cmp.Or(strings.Join(parts, ", "), "none")
}

// exercised returns the line of a search that has passed.
func (s *search) exercised(took time.Duration) string {
	r, c := s.report, s.coverage
	text := fmt.Sprintf("%s passed %s in %v, with faults (%s)", s.Name, wording.Plural(r.Passed, "run"), took.Round(time.Second), listCounts(r.Faults))
	if s.replay == nil && len(r.Requests) > 0 {
		text += fmt.Sprintf(" at %d of the %d kinds of request that it sends to Kafka", len(c.hit), len(r.Requests))
	}
	if len(c.steps) > 0 {
		text += ", at the steps " + strings.Join(slices.Sorted(slices.Values(c.steps)), " ")
	}
	if in := (explore.Input{Backlog: c.backlog, Gaps: c.gaps}); in != (explore.Input{}) {
		text += ", and with " + describeInput(in)
	}
	text += fmt.Sprintf("; %s, expected %s in %v", wording.Plural(r.Records, "record"), strings.ReplaceAll(s.Expect, "-", " "), s.outputs)
	if r.Optional > 0 {
		text += fmt.Sprintf("; %d of them needed no result", r.Optional)
		if s.byRequest() {
			text += ", which includes each request that the program did not accept, as during its start"
		}
	}
	if len(r.Results) > 1 {
		text += "; results: " + listCounts(r.Results)
	}
	if r.Runs > r.Passed {
		text += fmt.Sprintf("; %s ended with a warning", wording.Plural(r.Runs-r.Passed, "other run"))
	}
	if r.Passed == 0 {
		text += ", so no run has reached a verdict"
	}
	return text
}
