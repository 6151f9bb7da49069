package simulation_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/simulation"
)

// A mutant is a guard whose removal the simulation must detect within the given number of runs. The runs
// begin with a seed that tends to detect it.
type mutant struct {
	guard      guard.Guard
	from, runs uint64
}

// TestMutantsAreFound shows that the simulation can fail: without a guard of the
// protocol it does, within a bounded number of seeds.
func TestMutantsAreFound(t *testing.T) {
	testmain.OnlyFullRun(t) // under go test, a seed does not fix the order of goroutines, so a search may miss its mutant by chance
	findMutants(t, plain, []mutant{
		{guard.TruncateByEpoch, 2, 20},
		{guard.AckAfterCommit, 1, 10},
		{guard.ReadCommitted, 5, 40},
		{guard.Dedupe, 3, 20},
		{guard.FetchedEpoch, 1, 20},
		{guard.StepDown, 1, 20},
		{guard.DivergingIsNoProgress, 1, 100},
	})
	findMutantsBy(t, "wrong refusal", simulation.Plan.WithSecurity, []mutant{
		{guard.CatchUpFirst, 1, 40},
		{guard.CoordinatorAuthorizes, 1, 40},
	})
	findMutantsBy(t, "act without the right", simulation.Plan.WithSecurity, []mutant{{guard.CatchUpFirst, 1, 40}})
	findMutantsBy(t, "the coordinator made a change", simulation.Plan.WithSecurity, []mutant{{guard.CoordinatorAuthorizes, 1, 40}})
	if !clustertest.VirtualClients {
		t.Skip("the mutants of groups and transactions need -tags synctests")
	}
	findMutants(t, simulation.Plan.WithGroups, []mutant{
		{guard.JoinBarrier, 1, 10},
		{guard.NoOpFirst, 1, 30},
		{guard.FetchCommitted, 1, 40},
		{guard.MembersOnly, 1, 40},
	})
	findMutants(t, simulation.Plan.WithConsumerGroups, []mutant{
		{guard.RevokeFirst, 1, 20},
		{guard.OneOwner, 1, 20},
	})
	findMutants(t, simulation.Plan.WithShareGroup, []mutant{
		{guard.OneLockHolder, 1, 10},
		{guard.StartPassesOnlyFinal, 1, 10},
		{guard.LastAttemptAlone, 1, 20},
	})
	findMutants(t, simulation.Plan.WithTransactions, []mutant{
		{guard.ReadStable, 1, 10},
		{guard.AbortedInLaterSegments, 1, 20},
		{guard.FenceAborts, 1, 20},
		{guard.ResendMarkers, 1, 40},
		{guard.OffsetsPending, 1, 40},
		{guard.StableOffsets, 6, 100},
		{guard.RespondAfterPrepare, 1, 100},
		{guard.RetryLeaderlessMarkers, 1, 100},
	})
}

func findMutants(t *testing.T, with func(simulation.Plan) simulation.Plan, mutants []mutant) {
	findMutantsBy(t, "", with, mutants)
}

// findMutantsBy counts only the errors that contain violation.
func findMutantsBy(t *testing.T, violation string, with func(simulation.Plan) simulation.Plan, mutants []mutant) {
	for _, k := range mutants {
		t.Run(fmt.Sprintf("m%d %s", k.guard, k.guard), func(t *testing.T) {
			defer k.guard.Remove()()
			for seed := k.from; seed < k.from+k.runs; seed++ {
				plan := with(simulation.FromSeed(seed))
				plan.Hasty = true
				result, _, _ := run(t, plan, simulation.ScheduleOf(plan))
				for _, err := range result.Wrong {
					if strings.Contains(err.Error(), violation) {
						t.Logf("found by seed %d: %v", seed, err)
						return
					}
				}
			}
			t.Errorf("none of %d runs detected the mutant", k.runs)
		})
	}
}
