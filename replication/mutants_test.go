package replication

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/guard"
)

// killers maps each guard (a protocol rule that tests can disable) to the scenario that fails without it.
var killers = map[guard.Guard]string{
	guard.TruncateByEpoch:        "S01_KIP101_TruncateToHWLosesAckedWrite",
	guard.EpochFallback:          "S04_KIP279_FastFailover",
	guard.LeaderEpoch:            "S06_KIP320_StaleLeaderUsedForTruncation",
	guard.FetchedEpoch:           "S03_KIP101_BatchOffsetsGoBackwards",
	guard.MaximalISR:             "S11_KIP497_MaximalIsr",
	guard.CompareAndSet:          "S12_KIP497_StaleVersionShrink",
	guard.BrokerEpoch:            "S16_KIP903_StaleBrokerEpochJoin",
	guard.PastEpochStart:         "S14_KAFKA7128_ISRExpand_BelowLESO",
	guard.FetchedInEpoch:         "S15_KIP841_QuickRemoveReadd",
	guard.DivergingIsNoProgress:  "S10_KAFKA13141_DivergingFetchMustNotMoveHW",
	guard.UncleanLeavesISR:       "S17_KIP966_LastReplicaStanding",
	guard.AckAfterCommit:         "S22_KAFKA20634_AckAfterTruncation",
	guard.MinISRAfterAppend:      "S21_MinIsr_ShrinkAfterAppend",
	guard.ReadCommitted:          "S08_KIP320_ZombieLeaderFetch",
	guard.StepDown:               "S27_SessionExpiredButAlive",
	guard.DurableStart:           "S62_KIP107_AToldStartIsKept",
	guard.JoinAfterDeleteRecords: "S61_KIP107_DeletedRecordsStayDeleted",
	guard.EpochReached:           "S23_KIP207_ListOffsetsAfterElection",
}

// TestMutantsAreKilled disables one guard at a time and runs every scenario again. The scenario for that guard must
// fail. With -v the test also prints which other scenarios fail.
func TestMutantsAreKilled(t *testing.T) {
	scenarios := map[string][]datadriven.TestData{}
	for _, path := range scenarioFiles(t) {
		scenarios[strings.TrimSuffix(filepath.Base(path), ".txt")] = steps(t, path)
	}
	for _, g := range slices.Sorted(maps.Keys(killers)) {
		t.Run(fmt.Sprintf("m%d %s", g, g), func(t *testing.T) {
			defer g.Remove()()
			for _, file := range slices.Sorted(maps.Keys(scenarios)) {
				failure := difference(t, scenarios[file])
				if failure != "" {
					t.Logf("%s: %s", file, failure)
				}
				if file == killers[g] {
					require.NotEmpty(t, failure, "%s passes although its guard is disabled", file)
				}
			}
		})
	}
}

// steps parses a scenario file without running it.
func steps(t *testing.T, path string) (all []datadriven.TestData) {
	datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string {
		all = append(all, *d)
		return d.Expected
	})
	return all
}

// difference runs a scenario and returns the first step with unexpected output, or "" if there is none.
func difference(t *testing.T, script []datadriven.TestData) (where string) {
	synctest.Test(t, func(t *testing.T) {
		s := &scenario{}
		defer s.close()
		for _, d := range script {
			if got := s.attempt(&d); got != d.Expected {
				where = fmt.Sprintf("%s\nshould be\n%s\nis\n%s", d.Pos, indent(d.Expected), indent(got))
				return
			}
		}
	})
	return where
}

// attempt runs one step of a scenario that may fail because a guard is disabled.
func (s *scenario) attempt(d *datadriven.TestData) (out string) {
	type broken struct{ why string }
	defer func() {
		if r := recover(); r != nil {
			b, ok := r.(broken)
			if !ok {
				panic(r)
			}
			out = "the world broke: " + b.why + "\n"
		}
	}()
	return s.run(func(f string, a ...any) { panic(broken{fmt.Sprintf(f, a...)}) }, d)
}

func indent(s string) string {
	return "    " + strings.ReplaceAll(strings.TrimSuffix(s, "\n"), "\n", "\n    ")
}
