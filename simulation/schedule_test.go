package simulation_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/simulation"
)

func TestSchedule_TextRoundTrips(t *testing.T) {
	words := map[string]bool{}
	for seed := range uint64(100) {
		for _, plan := range []simulation.Plan{simulation.FromSeed(seed).WithGroups(), simulation.FromSeed(seed).WithTransactions().WithMoves()} {
			drawn := simulation.ScheduleOf(plan)
			parsed, err := simulation.ParseSchedule(plan, drawn.String())
			require.NoError(t, err)
			require.Equal(t, drawn, parsed)
			for _, f := range drawn.Faults {
				words[f.Kind] = true
			}
		}
	}
	require.Len(t, words, 47, "every fault is drawn, and has its own word")
}

// With min.insync.replicas=2 one broker may lose its records, so further wipes are skipped while the first is in force.
func TestSchedule_RunsFromTextAndLimitsRecordLoss(t *testing.T) {
	plan := simulation.FromSeed(1)
	plan.Topics = []simulation.Topic{{Name: "t0", Partitions: 1, RF: 3, MinISR: 2, Segment: 1 << 16}}
	plan.Faults, plan.Length = []string{"wipe", "cut anybody"}, time.Second
	schedule, err := simulation.ParseSchedule(plan, `
		at 100ms: wipe for 1h, seed 1
		at 500ms: wipe for 1s, seed 2
		at 510ms: wipe for 1s, seed 3
		at 520ms: wipe for 1s, seed 4
		at 530ms: wipe for 1s, seed 5
		at 600ms: cut-network for 10ms, seed 6`)
	require.NoError(t, err)
	result, outcome, _ := run(t, plan, schedule)
	require.Empty(t, result.Wrong)
	require.Equal(t, map[string]int{"wipe": 1, "cut anybody": 1}, result.Extent.Faults)
	require.Contains(t, strings.Join(outcome.Missed(), "\n"), "acknowledged records could have been lost")
	require.NotContains(t, strings.Join(outcome.Log, "\n"), "a fault had no effect", "the last restart slows down the disks")
	require.Less(t, result.Extent.Simulated, time.Minute, "the faults end with Plan.Length")
}
