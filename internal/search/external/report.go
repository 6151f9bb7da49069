package external

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/brokersim/brokersim/internal/base/wording"
	"github.com/brokersim/brokersim/internal/search/explore"
)

// A Report is the result of a search. Its JSON is the output of "brokersim explore --json".
type Report struct {
	Verdict string `json:"verdict"` // "passed", "failed" or "error"
	// Summary says what a passing search has exercised. Otherwise it is the finding or the error.
	Summary string   `json:"summary"`
	Finding *Finding `json:"finding"`
	// Unconfirmed has the failures that needed shortened timeouts. They do not fail the search.
	Unconfirmed []*Finding `json:"unconfirmed"`
	Warnings    []string   `json:"warnings"`
	// Output has the last lines of the program, and Logs the files with more of them, after an error in a run.
	Output []string `json:"output"`
	Logs   []string `json:"logs"`

	Runs     int            `json:"runs"` // with faults, without those that have shrunk or confirmed a failure
	Records  int            `json:"records"`
	Faults   map[string]int `json:"faults"`   // how many of each kind took place
	Requests []string       `json:"requests"` // the kinds of request that the program sends
	Parallel int            `json:"parallel"`
	Seconds  float64        `json:"seconds"`

	knownStalls map[*knownStall][]explore.Schedule
	missed      []string // why the faults of the newest run did not take place
}

// A Finding is a way in which the program has failed.
type Finding struct {
	Kind      string   `json:"kind"` // "lost", "skipped", "duplicate", "out-of-order" or "stall"
	Message   string   `json:"message"`
	Cause     string   `json:"cause"` // the likely one, with its remedy
	Records   []Record `json:"records"`
	Replay    string   `json:"replay"`    // the argument of --replay
	Confirmed bool     `json:"confirmed"` // it has happened with real timeouts
	Timeline  []string `json:"timeline"`
	Logs      []string `json:"logs"`   // a file for each instance
	Viewer    string   `json:"viewer"` // an HTML file

	lastEvent uint64
}

// shownLines is how many lines of the program's output an error shows.
const shownLines = 15

func oneLine(s explore.Schedule) string { return strings.ReplaceAll(s.String(), "\n", "; ") }

func (s *search) warnf(format string, args ...any) {
	s.report.Warnings = append(s.report.Warnings, fmt.Sprintf(format, args...))
}

// count adds a run with faults to the report.
func (s *search) count(res result) {
	r := &s.report
	r.Runs, r.Records, r.missed = r.Runs+1, r.Records+res.records, missedFaults(res.outcome)
	for _, f := range res.outcome.Injected() {
		r.Faults[f.Kind]++
		if request := f.Point.Object; slices.Contains(r.Requests, request) && !slices.Contains(s.hit, request) {
			s.hit = append(s.hit, request)
		}
	}
	if faults := res.outcome.Schedule.Faults; len(faults) == 1 && faults[0].Point == explore.Sends(faults[0].Point.Actor, faults[0].Point.Object) {
		key := explore.Fault{Kind: faults[0].Kind, Point: explore.Point{Object: faults[0].Point.Object}}
		s.covered[key] = s.covered[key] || res.outcome.Faults[0].Injected
	}
	if res.knownStall != nil {
		r.knownStalls[res.knownStall] = append(r.knownStalls[res.knownStall], res.outcome.Schedule)
	}
}

// checkCoverage says what a search that has passed could not test. It returns an error if that is everything.
func (s *search) checkCoverage() error {
	if r := s.report; len(r.Faults) == 0 && len(r.missed) > 0 {
		return fmt.Errorf("no fault took place in %s, so the search has tested nothing: %s", wording.Plural(r.Runs, "run"), r.missed[0])
	}
	for bug, schedules := range s.report.knownStalls {
		if len(schedules) == s.report.Runs {
			return fmt.Errorf("no run has reached its end, so the search has tested nothing: %w", bug)
		}
	}
	var missed []string
	for f, injected := range s.covered {
		if !injected {
			missed = append(missed, f.Kind+" at "+f.Point.Object)
		}
	}
	if slices.Sort(missed); len(missed) > 0 {
		s.warnf("these faults did not take place, because the program did not send the request in their runs: %s", strings.Join(missed, ", "))
	}
	if s.replay != nil && len(s.report.missed) > 0 {
		s.warnf("in the last run, a fault did not take place: %s", s.report.missed[0])
	}
	if s.Expect == InOrder && !s.baseline.profile.comparable {
		s.warnf("the order was not checked, because no two results of records with the same key were in the same partition or file")
	}
	return nil
}

// keep completes the finding of a run, and saves its files.
func (s *search) keep(res result, confirmed bool) *Finding {
	f := res.finding
	f.Replay, f.Confirmed, f.Timeline = oneLine(res.outcome.Schedule), confirmed, orEmpty(res.outcome.Timeline)
	f.Logs, f.Viewer = s.save(res)
	f.Records, f.Logs = orEmpty(f.Records), orEmpty(f.Logs)
	return f
}

// setupError adds the output of a run that has ended with an error to the report, and returns the error.
func (s *search) setupError(ctx context.Context, res result) error {
	if ctx.Err() != nil {
		return res.err
	}
	names := s.instanceNames()
	named := slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(res.err.Error(), name+" ") })
	lines := slices.DeleteFunc(lastLines(res.logs[names[max(0, named)]], 2*shownLines), func(line string) bool { return strings.HasPrefix(line, logMark) })
	if s.report.Output = lines[max(0, len(lines)-shownLines):]; len(lines) > shownLines {
		s.report.Logs, _ = s.save(res)
	}
	return res.err
}

// save writes the logs and the viewer of a run to a new directory.
func (s *search) save(res result) (logs []string, viewer string) {
	var err error
	if s.Artifacts != "" {
		err = os.MkdirAll(s.Artifacts, 0o777)
	}
	dir := ""
	if err == nil {
		dir, err = os.MkdirTemp(s.Artifacts, "brokersim-explore-")
	}
	write := func(name string, content []byte) string {
		path, _ := filepath.Abs(filepath.Join(dir, name))
		if err == nil {
			err = os.WriteFile(path, content, 0o666)
		}
		return path
	}
	for _, name := range slices.Sorted(maps.Keys(res.logs)) {
		logs = append(logs, write(name+".log", []byte(res.logs[name])))
	}
	if res.viewer != nil {
		viewer = write("viewer.html", res.viewer)
	}
	if err != nil {
		s.warnf("cannot save the logs and the viewer's file; name another directory with --artifacts: %v", err)
		return nil, ""
	}
	return logs, viewer
}

func (s *search) finishReport(took time.Duration, err error) {
	r := &s.report
	for _, bug := range []*knownStall{errOffsetFetchStall, errSendOffsetsStall} {
		if schedules := r.knownStalls[bug]; len(schedules) > 0 {
			s.warnf("in %s, %v. That is a known bug of the client, and not of the program. The first schedule was: %s",
				wording.Plural(len(schedules), "run"), bug, oneLine(schedules[0]))
		}
	}
	switch {
	case err != nil:
		r.Verdict, r.Summary, r.Finding = "error", err.Error(), nil
	case r.Finding != nil:
		r.Verdict, r.Summary = "failed", r.Finding.Kind+": "+r.Finding.Message
	default:
		r.Verdict, r.Summary = "passed", s.exercised(took)
	}
	r.Seconds = took.Round(time.Millisecond).Seconds()
	r.fillLists()
}

// ErrorReport returns the report of a search that could not begin.
func ErrorReport(err error) Report {
	r := Report{Verdict: "error", Summary: err.Error(), Faults: map[string]int{}}
	r.fillLists()
	return r
}

func (r *Report) fillLists() {
	r.Unconfirmed, r.Warnings, r.Output = orEmpty(r.Unconfirmed), orEmpty(r.Warnings), orEmpty(r.Output)
	r.Logs, r.Requests = orEmpty(r.Logs), orEmpty(r.Requests)
}

// exercised returns the line of a search that has passed.
func (s *search) exercised(took time.Duration) string {
	r := s.report
	var faults []string
	for _, kind := range slices.Sorted(maps.Keys(r.Faults)) {
		faults = append(faults, fmt.Sprintf("%s %d", kind, r.Faults[kind]))
	}
	where := ""
	if s.replay == nil {
		where = fmt.Sprintf(" at %d of the %d kinds of request that it sends", len(s.hit), len(r.Requests))
	}
	return fmt.Sprintf("%s passed %s in %v, with faults (%s)%s; %s, expected %s in %v", s.Name, wording.Plural(r.Runs, "run"), took.Round(time.Second),
		cmp.Or(strings.Join(faults, ", "), "none"), where, wording.Plural(r.Records, "record"), strings.ReplaceAll(s.Expect, "-", " "), s.outputs)
}

// orEmpty keeps JSON from having null in place of a list.
func orEmpty[T any](list []T) []T { return append([]T{}, list...) }
