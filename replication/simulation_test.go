package replication

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// TestSimulation applies random actions and faults to a partition, and checks all invariants after each step. A
// failure prints its seed:
//
//	REPLICATION_SEED=17 go test ./replication -run TestSimulation -v
//
// prints that run step by step. REPLICATION_SEEDS=10000 makes 10000 runs starting at a random seed, instead of the
// first 100 seeds or a sample of them.
func TestSimulation(t *testing.T) {
	first, n := uint64(1), testmain.Seeds(25, 100)
	if s := os.Getenv("REPLICATION_SEED"); s != "" {
		first, n = parseSeed(t, s), 1
	} else if s := os.Getenv("REPLICATION_SEEDS"); s != "" {
		first, n = rand.Uint64N(1<<40), parseSeed(t, s)
	}
	var total simulationStats
	for seed := first; seed < first+n; seed++ {
		log := t.Logf
		if n > 1 {
			log = func(string, ...any) {}
		}
		done, err := simulate(t, seed, log)
		require.NoError(t, err)
		total.add(done)
	}
	t.Logf("%d runs: %+v", n, total)
	if n >= 100 { // a smaller sample may not cover the cases checked here
		require.Greater(t, total.acked, int(5*n))
		require.Greater(t, total.deleted, int(n/2))
		require.Greater(t, total.elections, int(3*n))
		require.Greater(t, total.truncations, int(n/2))
		require.Greater(t, total.powerLosses, int(n/4))
	}
}

// simulationKills lists the guards whose removal the random simulation detects, with the maximum number of runs
// needed. The other guards prevent sequences of events that are too rare for it; the scenarios in testdata cover
// them.
var simulationKills = map[guard.Guard]uint64{
	guard.TruncateByEpoch:       20,
	guard.EpochFallback:         200,
	guard.FetchedEpoch:          20,
	guard.MaximalISR:            100,
	guard.DivergingIsNoProgress: 100,
	guard.AckAfterCommit:        20,
	guard.ReadCommitted:         20,
	guard.StepDown:              20,
	guard.EpochReached:          100,
	guard.DurableStart:          50,
}

// TestSimulationKillsMutants shows that the simulation finds bugs: it must fail when one of these guards is
// disabled.
func TestSimulationKillsMutants(t *testing.T) {
	testmain.OnlyFullRun(t)
	for _, g := range slices.Sorted(maps.Keys(simulationKills)) {
		t.Run(fmt.Sprintf("m%d %s", g, g), func(t *testing.T) {
			defer g.Remove()()
			for seed := uint64(1); seed <= simulationKills[g]; seed++ {
				if _, err := simulate(t, seed, func(string, ...any) {}); err != nil {
					t.Logf("after %d runs: %v", seed, err)
					return
				}
			}
			t.Errorf("%d runs went well", simulationKills[g])
		})
	}
}

func parseSeed(t *testing.T, s string) uint64 {
	n, err := strconv.ParseUint(s, 10, 64)
	require.NoError(t, err)
	return n
}

// simulationStats counts the events of simulation runs.
type simulationStats struct{ steps, acked, deleted, elections, truncations, powerLosses, kills int }

func (s *simulationStats) add(o simulationStats) {
	s.steps += o.steps
	s.acked += o.acked
	s.deleted += o.deleted
	s.elections += o.elections
	s.truncations += o.truncations
	s.powerLosses += o.powerLosses
	s.kills += o.kills
}

// A simulation is a world and a schedule.
type simulation struct {
	*world
	log    func(string, ...any)
	minISR int
	lossy  map[int32]bool // lost power and is not back in the ISR
	values int
	done   simulationStats
}

// A violation is what a simulation panics with.
type violation string

// simulate runs one schedule. The error says what went wrong, and when.
func simulate(t *testing.T, seed uint64, log func(string, ...any)) (done simulationStats, err error) {
	synctest.Test(t, func(*testing.T) {
		s := &simulation{log: log, lossy: map[int32]bool{}}
		defer func() {
			done = s.done
			if v := recover(); v != nil {
				wrong, ok := v.(violation)
				if !ok {
					panic(v)
				}
				err = fmt.Errorf("seed %d, step %d: %s", seed, s.done.steps, wrong)
			}
			if s.world != nil {
				s.close()
			}
		}()
		s.run(seed)
	})
	return done, err
}

func (s *simulation) run(seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 2))
	brokers := 3 + rng.IntN(2)
	s.minISR = 1 + rng.IntN(brokers-1)
	s.world = newWorld(seed, brokers, map[string]string{"min.insync.replicas": strconv.Itoa(s.minISR)}, s.violated)
	s.rng = rng
	s.observe("%d brokers, min ISR %d", brokers, s.minISR)
	for range 250 {
		s.step()
	}
	s.recover()
}

func (s *simulation) violated(f string, a ...any) { panic(violation(fmt.Sprintf(f, a...))) }

func (s *simulation) expect(ok bool, f string, a ...any) {
	if !ok {
		s.violated(f, a...)
	}
}

// observe checks everything after a step.
func (s *simulation) observe(f string, a ...any) {
	s.log("%s", fmt.Sprintf(f, a...))
	for _, p := range s.resolve() {
		if p.err == nil {
			s.done.acked++
		}
		s.say("%s: %s", p.name, outcome(p))
	}
	s.done.deleted += s.resolveDeletions()
	for _, said := range s.output {
		s.log("    %s", said)
		if strings.Contains(said, " truncated from ") {
			s.done.truncations++
		}
	}
	s.output = nil
	for _, id := range s.partition().ISR {
		if s.node(id).up {
			delete(s.lossy, id)
		}
	}
	s.expect(!s.oracle.lossy, "an unclean election, although enough replicas kept everything")
	for _, wrong := range s.oracle.check() {
		s.violated("%s: %s", fmt.Sprintf(f, a...), wrong)
	}
}
