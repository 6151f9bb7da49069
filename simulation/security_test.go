package simulation_test

import (
	"testing"

	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/simulation"
)

// TestSecurity is TestSimulation with SASL and ACLs, while users and rights change: a client with a right is never
// refused for lack of it, and the coordinator never acts for a client without the right. Some seeds add groups or transactions.
func TestSecurity(t *testing.T) {
	runSeeds(t, (*seeds+5)/6, func(p simulation.Plan) simulation.Plan {
		more := []func(simulation.Plan) simulation.Plan{
			simulation.Plan.WithGroups, plain, simulation.Plan.WithConsumerGroups, plain, simulation.Plan.WithTransactions, simulation.Plan.WithShareGroup,
		}
		if clustertest.VirtualClients {
			p = more[p.Seed%uint64(len(more))](p)
		}
		return p.WithSecurity()
	})
}
