package consumergroup

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/brokersim/brokersim/internal/base/guard"
)

// testForGuard maps each guard to the data-driven test that fails without it.
var testForGuard = map[guard.Guard]string{
	guard.Generation:         "S43_ZombieMemberCommit",
	guard.JoinBarrier:        "TwoJoinOneDies",
	guard.RespondAfterCommit: "RespondAfterCommit",
	guard.SameGeneration:     "S46_CoordinatorFailoverDuringRebalance",
	guard.PauseSessionExpiry: "SilentBroker",
	guard.OneMember:          "RetriedJoin",
	guard.OneInstance:        "S47_StaticMemberDuplicateInstance",
}

// Removing one of these guards breaks no safety invariant: members are only removed needlessly.
var harmless = []guard.Guard{guard.PauseSessionExpiry}

const randomRuns = 500

// TestMutantsAreKilled removes one guard at a time and reruns every data-driven test. The test that is
// about the guard must fail. Then it plays random scripts until an invariant breaks. With -v it
// prints the whole matrix.
func TestMutantsAreKilled(t *testing.T) {
	files := map[string][]datadriven.TestData{}
	for _, path := range scenarioFiles(t) {
		files[strings.TrimSuffix(filepath.Base(path), ".txt")] = steps(t, path)
	}
	scripts := rapid.Custom(randomScript)
	for _, g := range slices.Sorted(maps.Keys(testForGuard)) {
		t.Run(fmt.Sprintf("m%d %s", g, g), func(t *testing.T) {
			defer g.Remove()()
			for _, file := range slices.Sorted(maps.Keys(files)) {
				diff := difference(t, files[file])
				if diff != "" {
					t.Logf("%s: %s", file, diff)
				}
				if file == testForGuard[g] {
					require.NotEmpty(t, diff, "%s passes without the guard", file)
				}
			}
			run, wrong := firstViolation(scripts)
			t.Logf("random run %d: %v", run, wrong)
			if !slices.Contains(harmless, g) {
				require.Error(t, wrong, "%d random runs, and no invariant is broken", run)
			}
		})
	}
}

func firstViolation(scripts *rapid.Generator[script]) (run int, wrong error) {
	for run = range randomRuns {
		s := scripts.Example(run)
		w, _, err := s.play()
		if err == nil {
			err = w.checkHealed(s)
		}
		if err != nil {
			return run, err
		}
	}
	return run, nil
}

// steps parses a data-driven test without running it.
func steps(t *testing.T, path string) (all []datadriven.TestData) {
	datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string {
		all = append(all, *d)
		return d.Expected
	})
	return all
}

// difference runs a data-driven test and returns the first difference from the expected
// outcome, "" if there is none.
func difference(t *testing.T, file []datadriven.TestData) string {
	s := &scenario{}
	for _, d := range file {
		if got := s.run(t, &d); got != d.Expected {
			return fmt.Sprintf("%s\nshould be\n%s\nis\n%s", d.Pos, indent(d.Expected), indent(got))
		}
	}
	return ""
}

func indent(s string) string {
	return "    " + strings.ReplaceAll(strings.TrimSuffix(s, "\n"), "\n", "\n    ")
}
