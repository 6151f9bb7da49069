package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSummary_CountsRunsFaultsAndFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		sum := executeAll(t.Context(), runsInRotation(1, 6), 2, func(_ context.Context, r run) (string, error) {
			time.Sleep(time.Second)
			const output = `extent: {"Simulated":1800000000000,"Faults":{"kill":2}}`
			switch r.seed {
			case 2:
				return output + "\nerror: a record is lost", errors.New("exit status 1")
			case 5:
				return "no tests to run", nil
			}
			return output, nil
		}, &out)
		require.False(t, sum.passed())
		require.Equal(t, []run{{"TestTransactions", 2}, {"TestShareGroups", 5}}, sum.failed)
		require.Contains(t, out.String(), "a record is lost")
		require.Contains(t, sum.String(), "10  kill\n")
		require.Contains(t, sum.String(), "verdict: seeds=6 red=2 faults=10 simulated=2.50h took=3s\n")
	})
}

func TestReadRunList(t *testing.T) {
	runs, err := readRunList("../seeds.txt")
	require.NoError(t, err)
	require.Contains(t, slices.Collect(runs), run{"TestSimulation", 708})
	file := filepath.Join(t.TempDir(), "seeds")
	for _, wrong := range []string{"TestGroup 1", "TestGroups", "TestGroups 1-5"} {
		require.NoError(t, os.WriteFile(file, []byte("# seeds\r\n"+wrong), 0o600))
		_, err := readRunList(file)
		require.ErrorContains(t, err, "seeds:2: want a test")
	}
}

func TestRotation_GivesEachTestSeedsOfEveryRemainder(t *testing.T) {
	for divisor := uint64(2); divisor <= 6; divisor++ {
		seen := map[run]bool{}
		for r := range runsInRotation(10_000, 300) {
			seen[run{r.test, r.seed % divisor}] = true
		}
		require.Len(t, seen, len(slices.Compact(slices.Sorted(slices.Values(tests))))*int(divisor))
	}
}
