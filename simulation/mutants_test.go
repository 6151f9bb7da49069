package simulation_test

import (
	"fmt"
	"testing"

	"github.com/brokersim/brokersim/internal/clustertest"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/internal/testmain"
	"github.com/brokersim/brokersim/simulation"
)

// A kill is a guard whose removal is found within some runs. They begin with a seed that tends to
// find it.
type kill struct {
	guard      guard.Guard
	from, runs uint64
	tried      bool
}

// TestMutantsAreFound shows that the simulation can fail: without a guard of the
// protocol it does, within a bounded number of seeds.
func TestMutantsAreFound(t *testing.T) {
	if testing.Short() {
		t.Skip("plays dozens of clusters")
	}
	// What takes many runs is tried in a whole run of the tests, or when more seeds are asked for.
	long := *seeds > usual
	whole := long || testmain.Whole()
	hunt(t, plain, []kill{
		{guard.TruncateByEpoch, 2, 20, true},
		{guard.AckAfterCommit, 1, 10, true},
		{guard.ReadCommitted, 5, 40, whole},
		{guard.Dedupe, 3, 20, true},
		{guard.FetchedEpoch, 1, 20, long},
		{guard.StepDown, 1, 20, long},
		{guard.DivergingIsNoProgress, 1, 100, long},
	})
	if !clustertest.VirtualClients {
		return
	}
	hunt(t, simulation.Plan.WithGroups, []kill{
		{guard.JoinBarrier, 1, 10, true},
		{guard.NoOpFirst, 1, 30, true},
		{guard.FetchCommitted, 1, 40, long},
		{guard.MembersOnly, 1, 40, long},
	})
	hunt(t, simulation.Plan.WithTransactions, []kill{
		{guard.ReadStable, 1, 10, true},
		{guard.AbortedInLaterSegments, 1, 20, whole},
		{guard.FenceAborts, 1, 20, whole},
		{guard.MarkAgain, 1, 40, whole},
		{guard.OffsetsPending, 1, 40, whole},
		{guard.StableOffsets, 6, 100, long},
		{guard.AnswerAfterPrepare, 1, 100, long},
		{guard.MarkLeaderless, 1, 100, long},
	})
}

func hunt(t *testing.T, with func(simulation.Plan) simulation.Plan, kills []kill) {
	for _, k := range kills {
		if !k.tried {
			continue
		}
		t.Run(fmt.Sprintf("m%d %s", k.guard, k.guard), func(t *testing.T) {
			defer k.guard.Remove()()
			for seed := k.from; seed < k.from+k.runs; seed++ {
				plan := with(simulation.FromSeed(seed))
				plan.Hasty = true
				if result := play(t, plan); len(result.Wrong) > 0 {
					t.Logf("found by seed %d: %v", seed, result.Wrong[0])
					return
				}
			}
			t.Errorf("%d runs went well", k.runs)
		})
	}
}
