package exact

import (
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestReplayArgs_OverrideFlagsAndKeepTheRest(t *testing.T) {
	for _, c := range []struct {
		args, tail string
		nonFlags   int
	}{
		{"-test.run=. -seed 7", "", 0},
		{"-test.run=. -seed 7", "a b", 2},
		{"-test.run=. -seed 7", "-- -a", 1},
	} {
		head, tail := strings.Fields(c.args), strings.Fields(c.tail)
		args := replayArgs(slices.Concat(head, tail), c.nonFlags, "TestA/b.c", time.Minute)
		require.Equal(t, head, args[:len(head)])
		require.Equal(t, tail, args[len(args)-len(tail):])

		overrides := args[len(head) : len(args)-len(tail)]
		require.Contains(t, overrides, `-test.run=^TestA$/^b\.c$`)
		for _, override := range overrides {
			name, _, _ := strings.Cut(override[1:], "=")
			require.NotNil(t, flag.Lookup(name), "package testing has no flag %s", name)
		}
	}
}

func TestCompareOutcomes(t *testing.T) {
	failed := outcome{Report{Steps: 7, Digest: 1}, true}
	require.Contains(t, compareOutcomes(failed, failed), "was exact")
	require.Contains(t, compareOutcomes(failed, outcome{Report: failed.Report}), "not exact: it took the same steps, but passed")
	require.Contains(t, compareOutcomes(failed, outcome{Report: Report{Steps: 8}}), "the second run passed; the replay was not exact (7 steps, then 8)")
}

func TestFor_SeedOfEachRun(t *testing.T) {
	t.Setenv(seedVariable, "")
	test := For(t)
	require.Same(t, test, For(t))
	t.Run("a subtest shares the seed", func(t *testing.T) { require.Equal(t, test.seed, For(t).seed) })

	t.Setenv(seedVariable, " 23\r")
	t.Run("the variable sets it", func(t *testing.T) { require.Equal(t, uint64(23), For(t).seed) })

	for _, bad := range []string{"-1", "1.5", "seed", "99999999999999999999"} {
		t.Setenv(seedVariable, bad)
		_, err := EnvSeed(1)
		require.ErrorContains(t, err, `BROKERSIM_SEED is "`+bad+`"; set it to a whole number`)
	}
}
