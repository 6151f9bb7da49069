package explore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// roundSize is how many schedules a search draws at once. They depend only on the runs of the previous round, so a search
// draws the same schedules with any number of workers, and remembers no more than one round.
const roundSize = 64

// A Search runs a story under random schedules until it fails.
type Search struct {
	Kinds     []Kind
	Durations []time.Duration // of the faults, shortest first; nil means those for virtual time
	Runs      int             // with faults
	FirstSeed uint64
	Workers   int // how many runs execute at once; 0 means 1
	// Rejections lets Run draw the rejections among the kinds. Not every story allows its programs to give up after an error.
	Rejections bool

	// Play executes one run. A story that takes longer than the timeout must fail.
	Play func(s Schedule, timeout time.Duration) Outcome
	// Expired, if not nil, reports that there is no time for a further run.
	Expired func(shrinking bool) bool
	// Progress, if not nil, is called after each run that has passed, by one goroutine at a time.
	Progress func(Totals)
	// Shrinking, if not nil, is called after each run that tries a smaller schedule, with the result so far.
	Shrinking func(Result)
}

// A Result is the result of a search.
type Result struct {
	Totals
	Baseline Outcome // the run without faults; if it fails or is skipped, it is the only one

	Number     int     // of the first run that failed, from 1; 0 if there was none
	Found      Outcome // that run
	Shrunk     Outcome // the smallest run that fails at the same check
	ShrinkRuns int
}

// Totals count the runs with faults that have passed.
type Totals struct {
	Runs         int
	Injected     [3]int         // faults that took place, by the Class of their target
	reached      map[Point]bool // the messages that occurred before Calm in any run, and one point without an object for all effects
	firstDelayed Outcome        // the first run that has delayed a loop of requests

	Panics     int     // runs in which a panic of the runtime has ended a process of a Command
	FirstPanic Outcome // the first of them
}

// Run executes the search, and shrinks the first failure.
func (s Search) Run() Result {
	result := Result{Baseline: s.Play(Schedule{Seed: s.FirstSeed}, MaxLength), Totals: Totals{reached: map[Point]bool{}}}
	if result.Baseline.Failed() || result.Baseline.Skipped != "" {
		return result
	}
	result.note(result.Baseline)
	d := newDrawer(result.Baseline.Survey, s.DrawnKinds(), s.Durations)
	timeout := result.Timeout()
	play := func(schedule Schedule) Outcome { return s.Play(schedule, timeout) }

	var earlier []Outcome
	for first := 0; first < s.Runs; first += roundSize {
		schedules := make([]Schedule, min(roundSize, s.Runs-first))
		for i := range schedules {
			schedules[i] = d.draw(first+i, s.FirstSeed+uint64(first+i), earlier)
		}
		earlier = s.playRound(schedules, play, &result.Totals)
		if i := slices.IndexFunc(earlier, Outcome.Failed); i >= 0 {
			if fatal := slices.IndexFunc(earlier, func(o Outcome) bool { return o.Fatal }); fatal >= 0 {
				i = fatal
			}
			result.Number, result.Found = first+i+1, earlier[i]
			sh := &shrinker{play: play, expired: func() bool { return s.expired(true) }, best: result.Found}
			sh.progress = func() {
				result.Shrunk, result.ShrinkRuns = sh.best, sh.runs
				if s.Shrinking != nil {
					s.Shrinking(result)
				}
			}
			result.Shrunk, result.ShrinkRuns = d.shrink(sh)
			break
		}
		if len(earlier) < len(schedules) {
			break
		}
	}
	return result
}

// DrawnKinds returns the kinds that Run uses.
func (s Search) DrawnKinds() []Kind {
	return slices.DeleteFunc(slices.Clone(s.Kinds), func(k Kind) bool { return k.IsRejection() && !s.Rejections })
}

// Timeout returns how long a run with faults may take.
func (r Result) Timeout() time.Duration {
	return min(MaxLength, (2*r.Baseline.Length + 15*time.Minute).Truncate(time.Minute))
}

func (s Search) expired(shrinking bool) bool { return s.Expired != nil && s.Expired(shrinking) }

// playRound plays the schedules in order, until one fails or the time is up. It returns the outcomes of those that it
// has played.
func (s Search) playRound(schedules []Schedule, play func(Schedule) Outcome, totals *Totals) []Outcome {
	outcomes := make([]Outcome, len(schedules))
	indexes := make([]int, len(schedules))
	for i := range indexes {
		indexes[i] = i
	}
	var started atomic.Int64
	pool := Pool[int, *Outcome]{
		Size:    s.Workers,
		Expired: func() bool { return s.expired(false) },
		Play: func(_ context.Context, i int) *Outcome {
			started.Add(1)
			outcomes[i] = play(schedules[i])
			return &outcomes[i]
		},
	}
	pool.Run(context.Background(), indexes, func(o *Outcome) (_ []int, stop bool) {
		if o.Failed() {
			return nil, true
		}
		o.Timeline, o.Log = nil, nil
		totals.add(*o)
		if s.Progress != nil {
			s.Progress(*totals)
		}
		return nil, false
	})
	return outcomes[:started.Load()]
}

func (t *Totals) add(o Outcome) {
	t.Runs++
	for _, f := range o.Faults {
		if f.Injected {
			t.Injected[classOf(f.Target)]++
		}
	}
	t.note(o)
}

func (t *Totals) note(o Outcome) {
	if o.Delayed != "" && t.firstDelayed.Delayed == "" {
		t.firstDelayed = o
	}
	if o.Panic != "" {
		t.Panics++
		if t.Panics == 1 {
			t.FirstPanic = o
		}
	}
	for _, program := range o.Survey.Acknowledging {
		t.reached[Sends(program, "ShareAcknowledge")] = true
	}
	for p := range o.Survey.Counts {
		if p.isEffect() {
			p.Object = ""
		}
		t.reached[p] = true
	}
}

// Faults returns how many faults took place.
func (t Totals) Faults() int {
	return t.Injected[Programs] + t.Injected[Brokers] + t.Injected[Coordinators]
}

// Warnings says in which ways a search that has passed could not have found a bug.
func (r Result) Warnings() (warnings []string) {
	survey := r.Baseline.Survey
	programs := survey.Targets[Programs]
	switch {
	case r.Faults() == 0:
		warnings = append(warnings, fmt.Sprintf("no fault took place in the %v between Start and Calm, so the search has tested nothing. "+
			"Let the programs work before Calm, and allow faults that apply to them", survey.Length))
	case len(programs) == 0:
		warnings = append(warnings, "the story has no program, so only the cluster had faults. Start the code under test with Exec or Go")
	}
	for _, name := range programs {
		if lack := r.lackOf(name); lack != "" && !slices.Contains(survey.Spared, name) {
			warnings = append(warnings, fmt.Sprintf("in no run did %s %s", name, lack))
		}
	}
	if o := r.firstDelayed; o.Delayed != "" {
		warnings = append(warnings, o.Delayed+". That happened first under this schedule:\n\t"+strings.ReplaceAll(o.Schedule.String(), "\n", "\n\t"))
	}
	if r.Panics > 0 {
		warnings = append(warnings, fmt.Sprintf("%s and started again. A program panicked in %d of the runs, first under this schedule:\n\t%s",
			r.FirstPanic.Panic, r.Panics, strings.ReplaceAll(r.FirstPanic.Schedule.String(), "\n", "\n\t")))
	}
	return warnings
}

// Mistake returns a sentence if a program has asked for the addresses of the brokers, and has reached them in no run.
func (r Result) Mistake() string {
	for _, name := range r.Baseline.Survey.Unconnected {
		if !slices.ContainsFunc(slices.Collect(maps.Keys(r.reached)), func(p Point) bool { return p.Actor == name && p.isMessage() }) {
			return missingDialer(name)
		}
	}
	return ""
}

// lackOf says what a program never did while faults were possible, and how to change that. It returns "" if nothing lacks.
func (t Totals) lackOf(program string) string {
	var connected, worked, joined, committed bool
	for p := range t.reached {
		if p.Actor == program {
			connected, worked = connected || p.isMessage() || p.Verb == calls || p.Verb == answers, worked || p.provesWork()
			joined, committed = joined || p.Object == "JoinGroup" || p.Object == "ConsumerGroupHeartbeat", committed || strings.HasSuffix(p.Object, "OffsetCommit")
		}
	}
	switch {
	case !worked:
		return "produce, commit, call a program or call Do before Calm, so no fault could interrupt its work. Wait for the work before you call Calm"
	case !connected:
		return "connect through its Program, so its clients have no faults. Use franz.Reach(p), or p.Addrs and p.Dial"
	case joined && !committed:
		return "commit before Calm, so no fault could hit a commit. If it commits its offsets to Kafka, wait for that with CaughtUp"
	}
	return ""
}
