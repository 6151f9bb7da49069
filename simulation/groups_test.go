package simulation_test

import (
	"testing"

	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/simulation"
)

// TestGroups is TestSimulation with groups: no two members own a partition, no commit is
// lost or comes too late, and when all is healed every group consumes every record.
func TestGroups(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	runSeeds(t, (*seeds+1)/2, simulation.Plan.WithGroups)
}

// TestConsumerGroups is TestGroups with the protocol of KIP-848, alone and mixed with the classic one.
func TestConsumerGroups(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	runSeeds(t, (*seeds+2)/3, simulation.SometimesStrict(simulation.Plan.WithConsumerGroups))
}
