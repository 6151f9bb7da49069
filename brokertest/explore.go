package brokertest

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/brokersim/brokersim/internal/base/wording"
	"github.com/brokersim/brokersim/internal/search/crashnote"
	"github.com/brokersim/brokersim/internal/search/exact"
	"github.com/brokersim/brokersim/internal/search/explore"
)

// Explore searches for faults that make a story fail. A story starts a cluster with [Run.Start] and the programs under
// test with [Run.Exec] or [Run.Go], waits until they have done their work, calls [Run.Calm], and checks the result:
//
//	func kitchen(r *brokertest.Run) {
//		c := r.Start(brokersim.Topic("orders", 2, 3, "min.insync.replicas=2"))
//		db := newLedger()
//		r.Go("cook", func(ctx context.Context, p *brokertest.Program) error {
//			return cook.Run(ctx, franz.Reach(p), db.Through(p.Do))
//		})
//		<-r.Go("shop", sendOrders)
//		c.Must(c.CaughtUp("kitchen"))
//		r.Calm()
//		... check db
//	}
//
//	func TestKitchen(t *testing.T) { brokertest.Explore(t, kitchen) }
//
// Explore runs the story once without faults, and then 200 times with up to eight random faults, each time in virtual
// time and with a new cluster. If a run fails, Explore removes the faults that do not matter, and fails the test with the
// story's message, the remaining faults and a call of [Replay]. It stops early if the test's deadline is near.
//
// The environment variable BROKERSIM_RUNS raises the number of runs, and BROKERSIM_SEED sets the first seed. Stories with
// franz-go's group consumer need go test -tags synctests. docs/fault-search.md is the guide.
func Explore(t *testing.T, story func(*Run), opts ...ExploreOption) {
	t.Helper()
	search, err := newSearch(opts)
	if err != nil {
		t.Fatalf("Explore: %v", err)
	}
	p := newPlayer(t, story)
	if p.serveParent() {
		return
	}
	p.crashNote = crashnote.Start()
	defer p.crashNote.Close()

	defer runtime.KeepAlive(make([]byte, heapBallast))

	began, reported := time.Now(), time.Now()
	search.Play = func(s explore.Schedule, timeout time.Duration) explore.Outcome { return p.play(s, timeout, "") }
	search.Expired = p.expired
	search.Progress = func(sofar explore.Totals) {
		if time.Since(reported) >= progressInterval {
			reported = time.Now()
			notify(t, fmt.Sprintf("%d of %s have passed, with %s", sofar.Runs, wording.Plural(search.Runs, "run"), wording.Plural(sofar.Faults(), "fault")))
		}
	}
	search.Shrinking = func(sofar explore.Result) {
		if time.Since(reported) >= progressInterval/2 {
			reported = time.Now()
			notify(t, fmt.Sprintf("run %d has failed with %s; after %s, %d remain", sofar.Number,
				wording.Plural(len(sofar.Found.Injected()), "fault"), wording.Plural(sofar.ShrinkRuns, "more run"), len(sofar.Shrunk.Injected())))
		}
	}
	switch result := search.Run(); {
	case result.Baseline.Failed():
		p.failWithoutFaults(result.Baseline, explore.MaxLength)
	case result.Baseline.Skipped != "":
		t.Skip(result.Baseline.Skipped)
	case result.Number > 0:
		p.failSearch(result)
	case result.Runs == 0:
		t.Fatal("the test's deadline has left no time for a run with faults; raise -timeout")
	case result.Mistake() != "":
		t.Fatal(result.Mistake())
	default:
		reportPass(t, result, search.Runs, time.Since(began))
		if !search.Rejections {
			t.Log("not tried: writes and commits that a broker rejects; pass brokertest.Rejections() to Explore")
		}
	}
}

// heapBallast is the size of a slice that a search keeps alive and never uses. A run allocates several times as much
// memory as is live, so the garbage collector would run several times in each. With the slice it runs about once in
// three. Unlike debug.SetGCPercent, this leaves the settings of the user's process alone.
const heapBallast = 32 << 20

// progressInterval is the real time between two lines about the progress of a search.
var progressInterval = 10 * time.Second

// notify prints a line that the user should see even if the test passes. Without -v, go test hides the log of such a test.
func notify(t *testing.T, line string) {
	if testing.Verbose() {
		fmt.Fprintln(t.Output(), line)
	} else {
		fmt.Fprintf(os.Stderr, "%s: %s\n", t.Name(), line)
	}
}

func reportPass(t *testing.T, result explore.Result, wanted int, took time.Duration) {
	t.Helper()
	t.Logf("%s passed in %v, with %s: %d in programs, %d in brokers, %d in the coordinator",
		wording.Plural(result.Runs, "run"), took.Round(100*time.Millisecond), wording.Plural(result.Faults(), "fault"),
		result.Injected[explore.Programs], result.Injected[explore.Brokers], result.Injected[explore.Coordinators])
	if result.Runs < wanted {
		notify(t, fmt.Sprintf("warning: the search stopped after %d of %s, because the test's deadline is near; raise -timeout for more",
			result.Runs, wording.Plural(wanted, "run")))
	}
	for _, warning := range result.Warnings() {
		notify(t, "warning: "+warning)
	}
	if note := result.VariablesNote(); note != "" {
		notify(t, "note: "+note)
	}
}

// An ExploreOption changes a search.
type ExploreOption struct{ apply func(*explore.Search) error }

// defaultRuns is the number of runs with faults, unless an option or the environment changes it.
const defaultRuns = 200

// Runs sets the number of runs with faults. The default is 200.
func Runs(n int) ExploreOption {
	return ExploreOption{func(s *explore.Search) error {
		s.Runs = n
		if n < 1 {
			return fmt.Errorf("Runs(%d): a search needs at least one run", n)
		}
		return nil
	}}
}

// Only limits a search to the named faults.
//
// Programs can "crash", "restart" (they get SIGTERM, or their context ends) and "pause", and "reset" breaks their connections.
// "cut" holds back the traffic of a program or a node, and "slow-network" delays it. The faults of brokers are "kill", "stop",
// "power-off", "wipe", "isolate", "slow-disk" and "fill-disk". Most of them apply to coordinator nodes too.
// Here "pause" selects only the pauses of programs, and "freeze" those of nodes. Only can also name the faults of [Rejections].
//
// A search draws "drop-connections", "change-address", "request-versions", "fail-next", "busy-rocketmq" and
// "slow-rocketmq" only if they are named here. Parameters follow the name, as in "request-versions 2.8".
func Only(faults ...string) ExploreOption { return selectFaults("Only", faults, true) }

// Without removes the named faults from a search; see [Only].
func Without(faults ...string) ExploreOption { return selectFaults("Without", faults, false) }

func selectFaults(option string, names []string, keep bool) ExploreOption {
	return ExploreOption{func(s *explore.Search) (err error) {
		if s.Kinds, err = explore.Select(s.Kinds, names, keep); err != nil {
			return fmt.Errorf("%s: %w", option, err)
		}
		s.Rejections = s.Rejections || keep
		return nil
	}}
}

// Rejections adds three faults to a search: "reject-write", "reject-commit" and "reject-transaction". Each makes a broker
// respond to one request of a program with an error that clients do not retry, so that the program itself must handle it.
// The broker does not apply that request, and a later attempt succeeds.
func Rejections() ExploreOption {
	return ExploreOption{func(s *explore.Search) error {
		s.Rejections = true
		return nil
	}}
}

// Parallel executes as many runs at once as there are processors (GOMAXPROCS). The story and its programs must then use no
// global variables. The search draws the same schedules as without it.
func Parallel() ExploreOption {
	return ExploreOption{func(s *explore.Search) error {
		s.Workers = runtime.GOMAXPROCS(0)
		return nil
	}}
}

// newSearch applies the options and the environment.
func newSearch(opts []ExploreOption) (explore.Search, error) {
	s := explore.Search{Kinds: explore.Kinds, Runs: defaultRuns, FirstSeed: 1}
	for _, o := range opts {
		if o.apply == nil {
			continue
		}
		if err := o.apply(&s); err != nil {
			return s, err
		}
	}
	if len(s.DrawnKinds()) == 0 {
		return s, errors.New("the options Only and Without leave no fault to search with")
	}
	if text := strings.TrimSpace(os.Getenv("BROKERSIM_RUNS")); text != "" {
		runs, err := strconv.Atoi(text)
		if err != nil || runs < 1 {
			return s, fmt.Errorf("BROKERSIM_RUNS is %.40q; set it to a number of runs, such as 10000", text)
		}
		s.Runs = max(s.Runs, runs)
	}
	var err error
	s.FirstSeed, err = exact.EnvSeed(s.FirstSeed)
	return s, err
}

// replaySeeds is how many seeds are tried with one schedule before it counts as passed.
const replaySeeds = 10

// Replay runs a story under a schedule that [Explore] has printed, or that you have written:
//
//	brokertest.Replay(t, kitchen, `
//		seed 23
//		when cook-2 does charge #18: pause cook-2 for 10s
//		at 3.5s: kill broker-1 for 500ms`)
//
// Any change to the code changes the order of its goroutines, so Replay runs the faults with ten seeds, beginning with
// the given one. It fails if one of these runs fails, and then prints that run's log. It also fails if no run had all of the
// faults, because the schedule then no longer tests what it says. docs/fault-search.md has the grammar.
func Replay(t *testing.T, story func(*Run), schedule string) {
	t.Helper()
	s, err := explore.Parse(schedule, explore.Kinds)
	if err != nil {
		t.Fatalf("Replay: %v", err)
	}
	p := newPlayer(t, story)
	if p.serveParent() {
		return
	}
	var closest explore.Outcome // the run with the most faults
	for i := range uint64(replaySeeds) {
		o := p.play(explore.Schedule{Seed: s.Seed + i, Faults: s.Faults}, explore.MaxLength, "")
		if o.Failed() {
			p.failReplay(o)
		}
		if o.Skipped != "" {
			t.Skip(o.Skipped)
		}
		if i == 0 || len(o.Injected()) > len(closest.Injected()) {
			closest = o
		}
	}
	if missed := closest.Missed(); len(missed) > 0 {
		t.Fatalf("the schedule does not fit the story. In %d runs, even the best one lacked %s:\n\t%s",
			replaySeeds, wording.Plural(len(missed), "fault"), strings.Join(missed, "\n\t"))
	}
	t.Logf("%d runs passed%s", replaySeeds, logOf(closest))
}
