package simulation_test

import (
	"testing"

	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/simulation"
)

// TestShareGroups is TestSimulation with a share group: no record is skipped, none is delivered again after it was
// accepted, and once all is healed every record becomes final.
func TestShareGroups(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	runSeeds(t, (*seeds+5)/6, simulation.SometimesStrict(simulation.Plan.WithShareGroup))
}
