package external

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokersim/brokersim/internal/base/wording"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/internal/search/mirror"
)

// How often a search repeats a run.
const (
	replayRuns     = 5 // of the schedule of --replay, unless --runs is given
	confirmRuns    = 3 // of a shrunk schedule, with real timeouts
	maxConfirmRuns = 8 // likewise, if they fit side by side
	maxUnconfirmed = 3 // failures that real timeouts do not repeat, before the search gives up
	controlRuns    = 2 // without faults, after a failure
	baselineRuns   = 3 // of the run without faults, if a client's known stall ends it
)

// A search has what its runs share.
type search struct {
	Options
	outputs  outputs
	kinds    []explore.Kind
	services []service
	replay   *explore.Schedule // nil unless the search only repeats a schedule
	mirror   *mirror.Mirror
	cleanup  *cleanup
	ports    portPool

	narrator
	play func(context.Context, explore.Schedule, mode) result // execute, except in tests

	began    time.Time
	baseline result
	parallel int
	spacing  time.Duration // between the starts of two runs
	pace     pace
	suspects atomic.Int32 // runs that wait for overdue results, or have done so and are not examined yet

	report         Report
	coverage       coverage
	systematicRuns int
	knownStalls    int
	teardownError  atomic.Pointer[error] // the first
	timeIsUp       bool
}

func newSearch(o Options, progress func(Progress)) *search {
	s := &search{
		Options: o, narrator: narrator{print: progress}, began: time.Now(),
		report:   Report{Faults: map[string]int{}, Results: map[string]int{}},
		coverage: coverage{injected: map[string]bool{}, excuses: map[string]*excused{}},
	}
	s.play = s.execute
	return s
}

// Search runs the program under faults until it fails. An error means that there is no verdict, because the setup is
// wrong or ctx has ended. The report then has the program's output, if there is any.
func Search(ctx context.Context, o Options, progress func(Progress)) (Report, error) {
	s := newSearch(o, progress)
	err := s.prepare()
	if err == nil {
		narrating, stop := context.WithCancel(ctx)
		var narration sync.WaitGroup
		narration.Go(func() { s.reportWaits(narrating) })
		err = s.run(ctx)
		stop()
		narration.Wait()
		s.cleanup.close()
	}
	if ctx.Err() != nil {
		err = fmt.Errorf("the search was interrupted after %d runs", s.report.Runs)
	}
	err = WithoutLogins(err)
	s.finishReport(time.Since(s.began), err)
	return s.report, err
}

func (s *search) prepare() (err error) {
	if err := cmp.Or(checkSystem(), s.check()); err != nil {
		return err
	}
	if s.byRequest() { // the search then feeds no topic itself
		s.Topics, s.Input = s.topics(), ""
		s.Gaps = false
	}
	if len(s.Programs) > 0 {
		s.Name = strings.Join(s.instanceNames(), " + ")
	}
	if s.services, err = s.Options.services(); err != nil {
		return err
	}
	if s.outputs, err = s.Options.outputs(); err != nil {
		return err
	}
	for _, place := range s.outputs.places {
		s.report.Results[place] = 0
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

func (s *search) run(ctx context.Context) error {
	if err := s.checkServers(ctx); err != nil {
		return err
	}
	if err := s.openMirror(ctx); err != nil {
		return err
	}
	defer s.mirror.Close()
	if err := s.runBaseline(ctx); err != nil {
		return err
	}
	if !s.baseline.passed() {
		return s.examineBaseline(ctx)
	}
	s.report.Example = s.baseline.example
	for _, warning := range s.doubts() {
		s.warnf("%s", warning)
		s.sayf("%s", warning)
	}
	queue := s.schedules()
	s.sayf("%s, %d side by side", wording.Plural(len(queue), "further run"), min(s.parallel, len(queue)))
	for len(queue) > 0 && ctx.Err() == nil {
		var failed result
		failed, queue = s.firstFailure(ctx, queue)
		if failed.err != nil {
			return s.setupError(ctx, failed)
		}
		if failed.finding == nil {
			break
		}
		s.sayf("a run has failed (%s) under: %s", failed.finding.Kind, oneLine(failed.outcome.Schedule))
		if err := s.examine(ctx, failed); err != nil || s.report.Finding != nil {
			return err
		}
		if s.replay != nil || len(s.report.Unconfirmed) >= maxUnconfirmed {
			if s.replay == nil && len(queue) > 0 {
				s.warnf("the search has left out %d runs, because %d failures needed shortened timeouts; --real-timeouts searches without those", len(queue), maxUnconfirmed)
			}
			return nil
		}
	}
	s.coverage.leftOut = append(s.coverage.leftOut, queue...)
	return s.checkCoverage()
}

// runBaseline runs the program without faults, and derives from its cost how many runs fit side by side.
func (s *search) runBaseline(ctx context.Context) error {
	s.sayf("running %s without faults", s.Name)
	for attempt := 1; ; attempt++ {
		self, children := ownCPU()
		s.baseline = s.play(ctx, explore.Schedule{Seed: s.Seed}, mode{realTimeouts: s.RealTimeouts, confirms: s.Confirm})
		switch {
		case s.baseline.err != nil:
			return nil
		case s.baseline.knownStall != "" && attempt == baselineRuns:
			return fmt.Errorf("in each run without faults, %w", s.baseline.knownStall)
		case s.baseline.knownStall != "":
			continue
		}
		selfAfter, childrenAfter := ownCPU()
		c, length := s.baseline.profile.cost, s.baseline.outcome.Length
		c.cpu = max(c.cpu, childrenAfter-children) + selfAfter - self
		s.parallel = cmp.Or(s.Parallel, min(s.runsWithRoom(), parallelism(c, length, runtime.GOMAXPROCS(0), availableMemory())))
		if s.Parallel == 0 && s.serverCount() > 0 && !s.namesRun() {
			s.parallel = 1
			s.sayf("the runs go one at a time, because they share a server; {run} gives each a database of its own")
		}
		if s.Parallel == 0 && s.parallel > 1 && s.serverCount() > 1 {
			s.sayf("the runs go side by side; unless the program uses {run} in each of its servers, give --parallel 1")
		}
		s.spacing = min(c.cpu/time.Duration(runtime.GOMAXPROCS(0)), length/time.Duration(s.parallel))
		s.report.Parallel, s.report.Requests = s.parallel, requestsIn(s.baseline.outcome.Survey)
		s.pace.learn(s.baseline)
		s.sayf("that took %.1f s, and %.1f s of CPU time", length.Seconds(), c.cpu.Seconds())
		return nil
	}
}

// serverCount returns how many of the services are the user's servers, which all runs share.
func (s *search) serverCount() int {
	return len(slices.DeleteFunc(slices.Clone(s.services), func(v service) bool { return v.address == "" }))
}

func (s *search) schedules() []explore.Schedule {
	if s.replay != nil {
		return slices.Repeat([]explore.Schedule{*s.replay}, cmp.Or(s.Runs, replayRuns))
	}
	p := planner{options: &s.Options, survey: s.baseline.outcome.Survey, kinds: s.kinds, services: s.services}
	p.topics = slices.Concat(s.outputs.topics, s.baseline.history.Other)
	p.reader = s.baseline.history.Records.Required()[0].Reader()
	all := p.plan(0)
	s.systematicRuns = len(all)
	if 0 < s.Runs && s.Runs < len(all) {
		s.coverage.leftOut = all[s.Runs:]
	}
	return p.plan(s.Runs)
}

// usualMode returns the mode of the runs that search.
func (s *search) usualMode() mode {
	return mode{profile: &s.baseline.profile, realTimeouts: s.RealTimeouts, confirms: s.Confirm}
}

// quickMode returns the mode of the runs that only repeat a failure.
func (s *search) quickMode() mode {
	return mode{profile: &s.baseline.profile, realTimeouts: s.RealTimeouts}
}

func (s *search) pool(m mode) explore.Pool[explore.Schedule, result] {
	play := func(ctx context.Context, schedule explore.Schedule) result { return s.play(ctx, schedule, m) }
	return explore.Pool[explore.Schedule, result]{Size: s.parallel, Spacing: s.spacing, Play: play}
}

// firstFailure plays the schedules until one has a finding or an error, and returns those that remain. A finding that needs
// confirmation does not interrupt a run that may be about to confirm its own.
func (s *search) firstFailure(ctx context.Context, queue []explore.Schedule) (failed result, rest []explore.Schedule) {
	planned, started := s.report.Runs+len(queue), s.report.Runs
	s.suspects.Store(0)
	pool := s.pool(s.usualMode())
	if s.replay == nil {
		pool.Play = func(ctx context.Context, schedule explore.Schedule) result {
			return s.play(ctx, s.pace.fit(schedule, s.Samples), s.usualMode())
		}
	}
	pool.Expired = func() bool {
		s.timeIsUp = s.MaxTime > 0 && started > 0 && time.Since(s.began)+s.baseline.outcome.Length > s.MaxTime
		started++
		return s.timeIsUp || failed.finding != nil
	}
	rest = pool.Run(ctx, queue, func(res result) (more []explore.Schedule, stop bool) {
		if res.suspect {
			s.suspects.Add(-1)
		}
		decisive := res.err != nil || res.finding != nil && res.finding.Confirmed
		switch {
		case decisive || res.finding != nil && failed.finding == nil:
			s.count(res)
			failed = res
		case res.finding != nil: // it runs again if the other failure is not confirmed
			more = []explore.Schedule{res.outcome.Schedule}
		default:
			s.count(res)
			s.pace.learn(res)
			if again, ok := earlier(res.outcome); ok && s.replay == nil {
				more = []explore.Schedule{again}
				planned++
			}
			s.progress(Progress{fmt.Sprintf("%d of %d runs have ended", s.report.Runs, planned), true})
		}
		return more, decisive || failed.finding != nil && s.suspects.Load() == 0
	})
	return failed, rest
}
