package simulation_test

import (
	"testing"

	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/simulation"
)

// TestMoves is TestSimulation while partitions move: no move loses a record, whether it is completed,
// cancelled or overridden, and each ends once all is healed. Some seeds move the internal topics, too.
func TestMoves(t *testing.T) {
	runSeeds(t, (*seeds+2)/3, func(p simulation.Plan) simulation.Plan {
		switch {
		case clustertest.VirtualClients && p.Seed%4 == 3:
			p = p.WithGroups()
		case clustertest.VirtualClients && p.Seed%4 == 0:
			p = p.WithTransactions()
		}
		return p.WithMoves()
	})
}
