package explore

import (
	"time"

	"github.com/brokersim/brokersim/internal/search/exact"
	"github.com/brokersim/brokersim/internal/search/explanation"
)

// An Outcome is the result of a run.
type Outcome struct {
	Schedule Schedule
	Faults   []FaultResult // one for each fault of the schedule
	Survey   Survey
	Length   time.Duration // of the whole story, including the time after Calm

	Failures []Failure // the first few
	// Fatal is true if the failure has affected the real test, so that no further run is possible.
	Fatal bool
	// Skipped is the story's reason for calling Skip, or "" if it did not.
	Skipped string

	// Crashed is true if the run's process has ended without an outcome, so that only Schedule, Failures and Hints are known.
	Crashed bool
	// NeedsProcess is true if the story has called Exec in a run that is not alone in its test binary. It was skipped then.
	NeedsProcess bool
	// SimulatedListener is true if a call of net.Listen has stayed in the simulation; see Config.RealListeners.
	SimulatedListener bool

	Hints    []string        // what may have caused a failure, with the remedy
	Programs []ProgramReport // only if the run has failed
	Delayed  string          // says whose loop of requests the run has delayed first
	Panic    string          // the newest panic of the runtime that has ended a process of a Command

	// Explanation is nil unless the run has repeated a failed story with a history.
	Explanation *explanation.Explanation

	Steps exact.Report // how the goroutines were scheduled; the caller of Execute sets it

	Timeline []string // the newest faults, errors and restarts of programs, with their times
	Log      []string // the newest lines that the story and its cluster have logged
}

// A ProgramReport has what a failure shows of one program.
type ProgramReport struct {
	Name   string
	Output []string // the newest lines that a Command has printed, with their times
	Waits  []Wait   // where its goroutines waited at the first failure, if that looked like a stall
	// Likely is how many of the first Waits may explain the failure.
	Likely int
	// Blocked is true if the Waits show that the program is stuck by itself, and not for lack of a connection.
	Blocked bool
}

// A FaultResult says what became of one fault of a schedule.
type FaultResult struct {
	Injected bool
	At       time.Duration // since the start of the cluster
	Target   string        // the actual target, such as "broker-2" for "peer"
	Reason   string        // why it was not injected although its trigger occurred
}

// A Failure is a failed check, a panic or a hang of a story.
type Failure struct {
	Text  string
	Place string // file and line in the user's code, or "" if there is none
	// Check identifies the failed assertion, without the values in its message. Shrinking accepts a smaller schedule
	// only if the same assertion fails.
	Check string
	// Usage is true if the story uses the search wrongly, so that its faults do not matter.
	Usage bool
}

func (f Failure) String() string {
	if f.Place == "" {
		return f.Text
	}
	return f.Place + ": " + f.Text
}

// A Survey says where a fault could have begun in a run: it covers the time from Start to Calm.
type Survey struct {
	Length         time.Duration
	Counts         map[Point]int
	Periods        map[Point]Period
	Targets        [3][]string   // by Class
	SessionTimeout time.Duration // the longest with which a program has joined a group
	Unconnected    []string      // the programs that have asked for the brokers' addresses, and never dialed
	Acknowledging  []string      // the programs that have acknowledged records in a ShareFetch

	Spared           []string // the programs that get no faults
	LastingVariables []string // the programs whose package-level variables survive a crash
}

// A Period is the time from the first to the last occurrence of a point, counted from the start of the cluster.
type Period struct{ First, Last time.Duration }

// add counts an occurrence of a point.
func (s *Survey) add(p Point, at time.Duration) {
	period, seen := s.Periods[p]
	period.Last = at
	if !seen {
		period.First = at
	}
	s.Counts[p]++
	s.Periods[p] = period
}

// timeOf estimates when a fault would begin, if the occurrences of its point are evenly spaced.
func (s *Survey) timeOf(f Fault) time.Duration {
	if f.N == 0 {
		return f.At
	}
	p := s.Periods[f.Point]
	return p.First + (p.Last-p.First)/time.Duration(max(1, s.Counts[f.Point]-1))*time.Duration(f.N-1)
}

// Failed reports whether the story has failed.
func (o Outcome) Failed() bool { return len(o.Failures) > 0 }

// FailsLike reports whether both runs have failed, and first at the same check.
func (o Outcome) FailsLike(other Outcome) bool {
	return o.Failed() && other.Failed() && o.Failures[0].Check == other.Failures[0].Check
}

// Injected returns the faults of the schedule that took place.
func (o Outcome) Injected() (faults []Fault) {
	for i, f := range o.Schedule.Faults {
		if o.Faults[i].Injected {
			faults = append(faults, f)
		}
	}
	return faults
}
