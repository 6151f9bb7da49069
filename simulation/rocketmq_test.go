package simulation_test

import (
	"strings"
	"testing"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/simulation"
)

// TestRocketMQ runs the RocketMQ gateway through the faults: every acknowledged message reaches its group, also after a
// delay, a check-back or retries. Every fourth seed has a secured cluster.
func TestRocketMQ(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	runSeeds(t, (*seeds+5)/6, func(p simulation.Plan) simulation.Plan {
		if p.Seed%4 == 0 {
			p = p.WithSecurity()
		}
		return withRocketMQ(p)
	})
}

// withRocketMQ leaves out the Kafka clients, which other tests cover and which would take most of the time.
func withRocketMQ(p simulation.Plan) simulation.Plan {
	p.Producers, p.Readers, p.Guest = nil, 0, false
	return p.WithRocketMQ()
}

// If the gateway writes with acks=1, its workload must notice a loss by itself.
func TestMutantsAreFound_ByRocketMQ(t *testing.T) {
	testmain.OnlyFullRun(t)
	clustertest.NeedVirtualClients(t)
	defer guard.GatewayAcksAll.Remove()()
	for seed := uint64(1); seed <= 30; seed++ {
		plan := withRocketMQ(simulation.FromSeed(seed))
		plan.Faults = []string{"isolate"} // other faults rarely leave a leader with records that its followers lack
		result, _, _ := run(t, plan, simulation.ScheduleOf(plan))
		for _, err := range result.Wrong {
			if strings.Contains(err.Error(), "lost RocketMQ messages") {
				t.Logf("found by seed %d: %v", seed, err)
				return
			}
		}
	}
	t.Error("no run detected the mutant")
}
