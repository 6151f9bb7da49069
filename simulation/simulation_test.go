package simulation_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"testing"

	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/testmain"
	"github.com/brokersim/brokersim/simulation"
)

// fullSeedCount is how many seeds are simulated in a full run of the tests.
const fullSeedCount = 12

var (
	seeds = flag.Uint64("seeds", testmain.Amount[uint64](6, fullSeedCount), "how many seeds to simulate")
	from  = flag.Uint64("seed", 1, "the first of them")
)

// Whatever happens to a cluster at the same time, what was acknowledged is
// there, once and in order, and when all is healed the cluster recovers.
func TestSimulation(t *testing.T) { playSeeds(t, *seeds, plain) }

func plain(p simulation.Plan) simulation.Plan { return p }

// playSeeds runs the plans of n seeds, each modified by the function with.
func playSeeds(t *testing.T, n uint64, with func(simulation.Plan) simulation.Plan) {
	test := t.Name()
	for seed := *from; seed < *from+n; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			result := play(t, with(simulation.FromSeed(seed)))
			extent, _ := json.Marshal(result.Extent)
			t.Logf("extent: %s", extent) // for ./night
			if len(result.Wrong) > 0 {
				t.Errorf("%v\nto play it again: go test -tags synctests ./simulation -run %s -seed %d -seeds 1", result, test, seed)
				return
			}
			t.Logf("%v", result)
		})
	}
}

func play(t *testing.T, plan simulation.Plan) (result simulation.Result) {
	brokertest.Virtual(t, func(t *testing.T) { result = simulation.Run(t, plan) })
	return result
}
