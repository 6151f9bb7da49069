package external

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/internal/search/mirror"
)

// How often a search repeats a run.
const (
	replayRuns     = 5 // of the schedule of --replay, unless --runs is given
	confirmRuns    = 3 // of a shrunk schedule, with real timeouts
	maxUnconfirmed = 3 // failures that real timeouts do not repeat, before the search gives up
	controlRuns    = 2 // without faults, after a failure
	baselineRuns   = 3 // of the run without faults, if librdkafka's known stall ends it
)

// A search has what its runs share.
type search struct {
	Options
	outputs outputs
	kinds   []explore.Kind
	replay  *explore.Schedule // nil unless the search only repeats a schedule
	mirror  *mirror.Mirror
	cleanup *cleanup
	ports   portPool

	progress func(Progress)
	baseline result
	pool     pool // without its function
	report   Report
	covered  map[explore.Fault]bool // for each planned kind and point, without an occurrence: whether it was injected
	hit      []string               // the kinds of request in the report at which a fault took place, before the request or its response
}

// Progress says what a search is doing.
type Progress struct {
	Text string
	// Counter is true if the text only counts runs, so that the next one replaces it.
	Counter bool
}

// Search runs the program under faults until it fails. An error means that there is no verdict, because the setup is
// wrong or ctx has ended. The report then has the program's output, if there is any.
func Search(ctx context.Context, o Options, progress func(Progress)) (Report, error) {
	began := time.Now()
	s := &search{Options: o, progress: progress, report: Report{Faults: map[string]int{}, knownStalls: map[*knownStall][]explore.Schedule{}}, covered: map[explore.Fault]bool{}}
	err := s.prepare()
	if err == nil {
		err = s.run(ctx)
		s.cleanup.close()
	}
	if ctx.Err() != nil {
		err = fmt.Errorf("the search was interrupted after %d runs", s.report.Runs)
	}
	s.finishReport(time.Since(began), err)
	return s.report, err
}

func (s *search) prepare() (err error) {
	if err := cmp.Or(checkSystem(), s.check()); err != nil {
		return err
	}
	if s.outputs, err = s.Options.outputs(); err != nil {
		return err
	}
	if s.kinds, err = s.Options.kinds(); err != nil {
		return err
	}
	if s.replay, err = s.replaySchedule(); err != nil {
		return err
	}
	s.cleanup, err = startCleanup()
	return err
}

func (s *search) sayf(format string, args ...any) {
	s.progress(Progress{Text: fmt.Sprintf(format, args...)})
}

func (s *search) run(ctx context.Context) error {
	if err := s.openMirror(ctx); err != nil {
		return err
	}
	defer s.mirror.Close()
	if err := s.runBaseline(ctx); err != nil {
		return err
	}
	if s.baseline.finding != nil {
		s.report.Finding = s.keep(s.baseline, true) // without a fault, no timeout matters
		return nil
	}
	if unchecked := s.baseline.profile.unchecked; len(unchecked) > 0 && len(s.Outputs) == 0 && s.Check == "" {
		s.warnf("only stdout is checked, but the program also writes tokens to %s; if those are its results, name the place with --out", strings.Join(unchecked, " and "))
		s.sayf("%s", s.report.Warnings[len(s.report.Warnings)-1])
	}
	queue := s.schedules()
	s.sayf("%d runs with faults, %d side by side", len(queue), min(s.pool.size, len(queue)))
	for len(queue) > 0 && ctx.Err() == nil {
		var failed result
		if failed, queue = s.firstFailure(ctx, queue); failed.err != nil {
			return s.setupError(ctx, failed)
		}
		if failed.finding == nil {
			break
		}
		s.sayf("a run has failed (%s) under: %s", failed.finding.Kind, oneLine(failed.outcome.Schedule))
		if err := s.examine(ctx, failed); err != nil || s.report.Finding != nil {
			return err
		}
		if s.replay != nil || len(s.report.Unconfirmed) == maxUnconfirmed {
			if s.replay == nil && len(queue) > 0 {
				s.warnf("the search has left out %d runs, because %d failures needed shortened timeouts; --real-timeouts searches without those", len(queue), maxUnconfirmed)
			}
			return nil
		}
	}
	return s.checkCoverage()
}

// runBaseline runs the program without faults, and derives from its cost how many runs fit side by side.
func (s *search) runBaseline(ctx context.Context) error {
	s.sayf("running %s without faults", s.Name)
	for attempt := 1; ; attempt++ {
		self, children := ownCPU()
		s.baseline = s.play(ctx, explore.Schedule{Seed: s.Seed}, nil, s.RealTimeouts)
		switch {
		case s.baseline.err != nil:
			return s.withMirrorHint(s.setupError(ctx, s.baseline))
		case s.baseline.knownStall != nil && attempt == baselineRuns:
			return fmt.Errorf("in each run without faults, %w", s.baseline.knownStall)
		case s.baseline.knownStall != nil:
			continue
		}
		selfAfter, childrenAfter := ownCPU()
		c, length := s.baseline.profile.cost, s.baseline.outcome.Length
		c.cpu = max(c.cpu, childrenAfter-children) + selfAfter - self
		s.pool.size = cmp.Or(s.Parallel, min(s.runsWithRoom(), parallelism(c, length, runtime.GOMAXPROCS(0), availableMemory())))
		s.pool.spacing = min(c.cpu/time.Duration(runtime.GOMAXPROCS(0)), length/time.Duration(s.pool.size))
		s.report.Parallel, s.report.Requests = s.pool.size, requestsIn(s.baseline.outcome.Survey)
		s.sayf("that took %.1f s, and %.1f s of CPU time", length.Seconds(), c.cpu.Seconds())
		return nil
	}
}

func (s *search) schedules() []explore.Schedule {
	if s.replay != nil {
		return slices.Repeat([]explore.Schedule{*s.replay}, cmp.Or(s.Runs, replayRuns))
	}
	return plan(s.baseline.outcome.Survey, s.kinds, s.Seed, s.Runs)
}

// poolWith returns the pool for runs with shortened or with real timeouts.
func (s *search) poolWith(realTimeouts bool) pool {
	p := s.pool
	p.play = func(ctx context.Context, schedule explore.Schedule) result {
		return s.play(ctx, schedule, &s.baseline.profile, realTimeouts)
	}
	return p
}

// firstFailure plays the schedules until one has a finding or an error, and returns those that remain.
func (s *search) firstFailure(ctx context.Context, queue []explore.Schedule) (failed result, rest []explore.Schedule) {
	planned := s.report.Runs + len(queue)
	rest = s.poolWith(s.RealTimeouts).run(ctx, queue, func(res result) (more []explore.Schedule, stop bool) {
		s.count(res)
		if res.finding != nil || res.err != nil {
			failed = res
			return nil, true
		}
		if again, ok := earlier(res.outcome); ok && s.replay == nil {
			more, planned = []explore.Schedule{again}, planned+1
		}
		s.progress(Progress{fmt.Sprintf("%d of %d runs have ended", s.report.Runs, planned), true})
		return more, false
	})
	return failed, rest
}

// examine shrinks a failure and confirms it. It becomes the report's finding, or one of the unconfirmed ones. First, further
// runs without faults show whether the runs disturb each other.
func (s *search) examine(ctx context.Context, failed result) error {
	control := failed
	if len(failed.outcome.Injected()) > 0 { // otherwise that run has failed without a fault already
		control = s.firstFinding(ctx, explore.Schedule{Seed: s.Seed}, min(controlRuns, s.pool.size), s.RealTimeouts)
	}
	switch {
	case control.err != nil:
		return s.setupError(ctx, control)
	case control.finding == nil:
	case control.finding.Kind == duplicate || control.finding.Kind == outOfOrder: // the first run has passed by chance
		s.report.Finding = s.keep(control, true)
		return nil
	default:
		s.sayf("the program has failed without any fault; trying whether that repeats")
		return s.setupError(ctx, repeatWithoutFaults(ctx, s.poolWith(s.RealTimeouts), s.Seed, control))
	}
	// Each try of a stall waits for the whole limit, which is too much for a shorter duration of one fault.
	if s.replay == nil && (failed.finding.Kind != stall || len(failed.outcome.Schedule.Faults) > 1) {
		failed = s.shrink(ctx, failed)
	}
	if s.RealTimeouts || !s.Confirm {
		s.report.Finding = s.keep(failed, s.RealTimeouts)
		return nil
	}
	s.sayf("confirming that with Kafka's real timeouts, which takes a minute or two")
	switch confirmed := s.firstFinding(ctx, failed.outcome.Schedule, confirmRuns, true); {
	case ctx.Err() != nil:
	case confirmed.err != nil:
		return s.setupError(ctx, confirmed)
	case confirmed.finding != nil:
		s.report.Finding = s.keep(confirmed, true)
	default:
		s.sayf("with real timeouts, the program passes that schedule %d times", confirmRuns)
		s.report.Unconfirmed = append(s.report.Unconfirmed, s.keep(failed, false))
	}
	return nil
}

// repeatWithoutFaults explains a run that has failed without faults, although the first run has passed. It returns a
// run with an error. State that an earlier run has left behind makes every further run fail.
func repeatWithoutFaults(ctx context.Context, p pool, seed uint64, failed result) result {
	var last result
	p.run(ctx, slices.Repeat([]explore.Schedule{{Seed: seed}}, controlRuns), func(res result) (_ []explore.Schedule, stop bool) {
		last = res
		return nil, res.finding == nil
	})
	switch f := failed.finding; {
	case last.err != nil:
		return last
	case last.finding != nil:
		failed.err = fmt.Errorf("the program has passed its first run, and fails %d later ones without any fault (%s: %s). It probably keeps "+
			"state between runs, such as offsets in a database. Reset that state with --setup, and give --parallel 1", controlRuns+1, f.Kind, f.Message)
	default:
		remedy := "Look for the reason in its log, and in its client library"
		if p.size > 1 {
			remedy += "; if the runs share a database or a file, give --parallel 1"
		}
		failed.err = fmt.Errorf("the program fails intermittently without faults, so the search cannot tell what a fault does. "+
			"One run has failed (%s: %s), and an earlier and a later one have not. %s", f.Kind, f.Message, remedy)
	}
	return failed
}

// firstFinding runs a schedule up to n times, and returns the first run with a finding or an error, if there is one.
func (s *search) firstFinding(ctx context.Context, schedule explore.Schedule, n int, realTimeouts bool) (first result) {
	s.poolWith(realTimeouts).run(ctx, slices.Repeat([]explore.Schedule{schedule}, n), func(res result) (_ []explore.Schedule, stop bool) {
		if stop = res.finding != nil || res.err != nil; stop {
			first = res
		}
		return nil, stop
	})
	return first
}

// shrink returns a run that fails in the same way with fewer and shorter faults.
func (s *search) shrink(ctx context.Context, failed result) result {
	failures, tries := map[string]result{failed.outcome.Schedule.String(): failed}, 0
	smallest, _ := explore.Search{
		Durations: durations,
		Expired:   func(bool) bool { return ctx.Err() != nil },
		Play: func(schedule explore.Schedule, _ time.Duration) explore.Outcome {
			if len(schedule.Faults) == 0 {
				return s.baseline.outcome
			}
			tries++
			s.progress(Progress{fmt.Sprintf("shrinking, try %d: %s", tries, oneLine(schedule)), true})
			res := s.play(ctx, schedule, &s.baseline.profile, s.RealTimeouts)
			if res.outcome.FailsLike(failed.outcome) {
				failures[schedule.String()] = res
			}
			return res.outcome
		},
	}.Shrink(failed.outcome)
	return failures[smallest.Schedule.String()]
}
