package external

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/search/explore"
)

// The durations of faults. Each is far from Kafka's timeouts, so a fault has the same effect with shortened ones.
const (
	brief       = 100 * time.Millisecond
	pastBroker  = 20 * time.Second // longer than a broker's session
	pastSession = time.Minute      // longer than a member's session
)

var durations = []time.Duration{brief, pastBroker, pastSession}

// maxDrawn is the most faults in a random schedule. Each further one makes a run and its shrinking longer.
const maxDrawn = 3

// workRequests are the requests with which a program changes records or offsets. A share consumer may acknowledge in ShareFetch.
var workRequests = []string{"OffsetCommit", "Produce", "EndTxn", "TxnOffsetCommit", "ShareAcknowledge", "ShareFetch"}

// requestsIn returns the kinds of request in a survey, those that do work first.
func requestsIn(s explore.Survey) (names []string) {
	all := slices.Clone(workRequests)
	for key := range int16(kmsg.MaxKey + 1) {
		if name := kmsg.NameForKey(key); !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	return slices.DeleteFunc(all, func(name string) bool { return s.Counts[explore.Sends(busiest(s, name), name)] == 0 })
}

// busiest returns the instance that has sent a kind of request most often.
func busiest(s explore.Survey, request string) string {
	return slices.MaxFunc(s.Targets[explore.Programs], func(a, b string) int {
		return s.Counts[explore.Sends(a, request)] - s.Counts[explore.Sends(b, request)]
	})
}

// systematic returns the faults of a default search, each of which gets a run of its own. Every kind of request gets a
// crash, SIGTERM and an isolated peer. The requests that do work, and Fetch, get more. The likeliest faults come first.
func systematic(s explore.Survey, kinds []explore.Kind, seed uint64) (faults []explore.Fault) {
	rng := rand.New(rand.NewPCG(seed, 11))
	requests := requestsIn(s)
	work := slices.DeleteFunc(slices.Clone(requests), func(name string) bool { return !slices.Contains(workRequests, name) })
	data := slices.DeleteFunc(slices.Clone(requests), func(name string) bool { return name != "Fetch" && !slices.Contains(work, name) })

	// A later run may have fewer occurrences than the survey, so a fault takes one from the first half.
	middle := func(count int) int { return min(count, count/4+1+rng.IntN(count/4+1)) }
	nth := func(n int) func(int) int { return func(count int) int { return min(n, count) } }
	const self, peer = "", "peer"
	for _, row := range []struct {
		requests     []string
		at           func(program, request string) explore.Point
		occurrence   func(count int) int
		kind, target string
		duration     time.Duration
	}{
		{work, explore.Gets, nth(1), "crash", self, brief},
		{work, explore.Sends, nth(2), "crash", self, brief},
		{data, explore.Sends, middle, "isolate", peer, pastBroker},
		{data, explore.Gets, middle, "crash", self, brief},
		{data, explore.Gets, middle, "restart", self, brief},
		{work, explore.Gets, nth(2), "crash", self, brief},
		{work, explore.Gets, middle, "reset", self, 0},
		{data, explore.Gets, middle, "pause", self, pastSession},
		{data, explore.Sends, middle, "cut", self, pastSession},
		{data, explore.Gets, middle, "kill", peer, pastBroker},
		{requests, explore.Sends, middle, "crash", self, brief},
		{requests, explore.Sends, middle, "restart", self, brief},
		{requests[len(work):], explore.Sends, middle, "isolate", peer, pastBroker},
	} {
		for _, request := range row.requests {
			program := busiest(s, request)
			f := explore.Fault{Point: row.at(program, request), Kind: row.kind, Target: row.target, For: row.duration}
			class := explore.Brokers
			if f.Target == self {
				f.Target, class = program, explore.Programs
			}
			allows := func(k explore.Kind) bool { return k.Name == f.Kind && k.Weights[class] > 0 }
			f.N = row.occurrence(s.Counts[f.Point])
			if f.N > 0 && slices.ContainsFunc(kinds, allows) && !slices.Contains(faults, f) {
				faults = append(faults, f)
			}
		}
	}
	return faults
}

// randomRuns is how many runs a search has if none of its kinds of faults is among the systematic ones.
const randomRuns = 30

// plan returns the schedules of a search: the systematic ones, and then random ones up to that number of runs.
func plan(s explore.Survey, kinds []explore.Kind, seed uint64, runs int) (schedules []explore.Schedule) {
	faults := systematic(s, kinds, seed)
	if runs == 0 {
		if runs = len(faults); runs == 0 {
			runs = randomRuns
		}
	}
	for i := range runs {
		schedule := explore.Schedule{Seed: seed + uint64(i)}
		if i < len(faults) {
			schedule.Faults = faults[i : i+1]
		} else {
			schedule = explore.Search{Kinds: kinds, Durations: durations}.Draw(s, schedule.Seed)
			schedule.Faults = schedule.Faults[:min(len(schedule.Faults), maxDrawn)]
		}
		schedules = append(schedules, schedule)
	}
	return schedules
}

// earlier returns a schedule whose one fault waits for the first occurrence of its point, if the run has ended before
// the planned one.
func earlier(o explore.Outcome) (s explore.Schedule, ok bool) {
	if len(o.Schedule.Faults) != 1 || o.Faults[0].Injected || o.Schedule.Faults[0].N <= 1 {
		return s, false
	}
	f := o.Schedule.Faults[0]
	f.N = 1
	return explore.Schedule{Seed: o.Schedule.Seed, Faults: []explore.Fault{f}}, true
}
