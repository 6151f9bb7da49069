package simulation_test

import (
	"testing"

	"github.com/brokersim/brokersim/internal/clustertest"
	"github.com/brokersim/brokersim/simulation"
)

// TestTransactions is TestSimulation with transactions: each is read whole or not at all, every
// input is worked off once, and when all is healed none of a dead program holds a partition.
func TestTransactions(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	playSeeds(t, (*seeds+1)/2, simulation.Plan.WithTransactions)
}
