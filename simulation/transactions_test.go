package simulation_test

import (
	"testing"

	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/simulation"
)

// TestTransactions is TestSimulation with transactions: each is read whole or not at all, every
// input is processed once, and when all is healed no transaction of a dead program blocks a partition.
func TestTransactions(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	runSeeds(t, (*seeds+1)/2, simulation.SometimesStrict(simulation.Plan.WithTransactions))
}
