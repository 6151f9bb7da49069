package simulation_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/internal/search/exact"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/simulation"
)

// fullSeedCount is how many seeds are simulated in a full run of the tests.
const fullSeedCount = 12

var (
	seeds        = flag.Uint64("seeds", testmain.Seeds(4, fullSeedCount), "how many seeds to simulate")
	from         = flag.Uint64("seed", 1, "the first of them")
	scheduleText = flag.String("schedule", "", "the text of a schedule, which replaces the random faults of -seed")
	shrinkTime   = flag.Duration("shrink", 2*time.Minute, "how long to shrink the schedule of a test's first failed seed")
	mutantNumber = flag.Uint("mutant", 0, "the number of a guard of internal/base/guard to remove")
)

// Whatever happens to a cluster at the same time, what was acknowledged is
// there, once and in order, and when all is healed the cluster recovers.
func TestSimulation(t *testing.T) { runSeeds(t, *seeds, plain) }

func plain(p simulation.Plan) simulation.Plan { return p }

// runSeeds runs the plans of n seeds, each modified by the function with.
func runSeeds(t *testing.T, n uint64, with func(simulation.Plan) simulation.Plan) {
	if *mutantNumber > 0 {
		defer guard.Guard(*mutantNumber).Remove()()
	}
	if *scheduleText != "" {
		n = 1
	}
	goTest := "go test -tags synctests -count 20"
	if exact.Enabled() {
		goTest = "go run ./cmd/brokersim test"
		t.Setenv("BROKERSIM_NO_REPLAY", "1") // runSeed replays a failed run itself, without shrinking it again
	}
	for seed := *from; seed < *from+n; seed++ {
		command := fmt.Sprintf("%s ./simulation -run '^%s$' -seed %d -seeds 1", goTest, t.Name(), seed)
		if *mutantNumber > 0 {
			command += fmt.Sprint(" -mutant ", *mutantNumber)
		}
		mayShrink := !t.Failed() && *scheduleText == "" && *shrinkTime > 0
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { runSeed(t, with(simulation.FromSeed(seed)), command, mayShrink) })
	}
}

func runSeed(t *testing.T, plan simulation.Plan, command string, mayShrink bool) {
	schedule := simulation.ScheduleOf(plan)
	if *scheduleText != "" {
		var err error
		schedule, err = simulation.ParseSchedule(plan, *scheduleText)
		require.NoError(t, err, "a schedule can have only the faults that the plan of its test and -seed enables")
	}
	result, outcome, steps := run(t, plan, schedule)
	extent, _ := json.Marshal(result.Extent)
	t.Logf("extent: %s", extent) // for ./night
	if *scheduleText != "" {
		for _, missed := range outcome.Missed() {
			t.Logf("a fault did not take place: %s", missed)
		}
	}
	if len(result.Wrong) == 0 {
		t.Logf("%v", result)
		return
	}
	t.Errorf("%v", result)
	if exact.Enabled() {
		_, _, again := run(t, plan, schedule)
		t.Log(exact.Compare(steps, again))
	}
	if mayShrink {
		outcome = shrink(t, plan, outcome)
	}
	t.Logf("to run it again:\n%s -schedule '\n%v'", command, outcome.Schedule)
}

// shrink removes the faults that a failure does not need. It stops after -shrink, or a minute before the test's deadline.
func shrink(t *testing.T, plan simulation.Plan, failed explore.Outcome) explore.Outcome {
	end := time.Now().Add(*shrinkTime)
	if deadline, ok := t.Deadline(); ok && deadline.Add(-time.Minute).Before(end) {
		end = deadline.Add(-time.Minute)
	}
	plan.Hasty = true
	smallest, runs := explore.Shrink(failed, func(s explore.Schedule) explore.Outcome {
		_, outcome, _ := run(t, plan, s)
		return outcome
	}, func() bool { return time.Now().After(end) })
	t.Logf("shrinking kept %d of %d faults (runs: %d):\n%s\n%s", len(smallest.Schedule.Faults), len(failed.Schedule.Faults), runs,
		strings.Join(smallest.Timeline, "\n"), smallest.Failures[0].Text)
	return smallest
}

// run executes a schedule. Under "brokersim test", the schedule's seed also decides the order of goroutines.
func run(t *testing.T, plan simulation.Plan, s explore.Schedule) (result simulation.Result, outcome explore.Outcome, _ exact.Report) {
	var steps func() exact.Report
	brokertest.Virtual(t, func(t *testing.T) {
		steps = exact.Begin(t, s.Seed)
		result, outcome = simulation.RunSchedule(t, plan, s)
	})
	return result, outcome, steps()
}
