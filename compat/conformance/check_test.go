package main

import (
	"errors"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

const (
	twoClasses  = "# a comment\nrequests A 4\ntools B 1\n"
	differences = "failed: a reason\n\tA#fails[1]\n\nwording: a reason\n\tA#words[1]\nnot applicable: a reason\n\tA#inside[1]\n"
)

func read(classes, differences, only string) (expectations, error) {
	dir := fstest.MapFS{"classes.txt": {Data: []byte(classes)}, "differences.txt": {Data: []byte(differences)}}
	return readExpectations(dir, regexp.MustCompile(only))
}

func TestCheck_ComparesTheOutcomesWithTheLists(t *testing.T) {
	type outcomes = map[string]outcome
	for name, c := range map[string]struct {
		first, alone outcomes // The first run's outcomes that deviate, where "" is no result, and all those of the second run.
		problem      string
	}{
		"as listed":                      {},
		"a further test":                 {first: outcomes{"B#new[1]": passed}},
		"a failure that repeats":         {outcomes{"A#ok[1]": failed}, outcomes{"A#ok[1]": failed}, `A#ok[1] has the new outcome "failed"`},
		"a failure that does not":        {outcomes{"A#ok[1]": failed}, outcomes{"A#ok[1]": passed}, ""},
		"a failure without a rerun":      {outcomes{"A#ok[1]": failed}, outcomes{"A#ok[1]": ""}, `A#ok[1] has the new outcome "failed"`},
		"a new error text":               {outcomes{"A#ok[1]": wording}, outcomes{"A#ok[1]": wording}, `A#ok[1] has the new outcome "wording"`},
		"more than the listed text":      {outcomes{"A#words[1]": failed}, outcomes{"A#words[1]": failed}, `A#words[1] has the new outcome "failed"`},
		"a listed failure passes":        {outcomes{"A#fails[1]": passed}, outcomes{"A#fails[1]": passed}, "A#fails[1] now passes"},
		"an inapplicable test passes":    {outcomes{"A#inside[1]": passed}, outcomes{"A#inside[1]": passed}, "A#inside[1] now passes"},
		"fewer tests in one class":       {first: outcomes{"A#ok[1]": "", "B#new[1]": passed}, problem: "A ran 3 tests, but classes.txt expects 4"},
		"a class without any result":     {first: outcomes{"B#ok[1]": ""}, problem: "B ran 0 tests"},
		"a listed test has been renamed": {first: outcomes{"A#fails[1]": "", "A#new[1]": passed}, problem: "A#fails[1] is in differences.txt, but did not run"},
	} {
		t.Run(name, func(t *testing.T) {
			want, err := read(twoClasses, differences, "")
			require.NoError(t, err)
			first := outcomes{"A#ok[1]": passed, "A#fails[1]": failed, "A#words[1]": wording, "A#inside[1]": failed, "B#ok[1]": passed}
			maps.Copy(first, c.first)
			var repeated []string
			err = check(want, t.Output(), func(names []string, alone bool) (results, error) {
				ended, output := first, ""
				if alone {
					ended, repeated = c.alone, names
				}
				for test, how := range ended {
					if how != "" {
						output += string(how) + "\t" + test + "\t1\t\n"
					}
				}
				return parseResults(output)
			})
			require.ElementsMatch(t, slices.Collect(maps.Keys(c.alone)), repeated)
			if c.problem == "" {
				require.NoError(t, err)
				return
			}
			require.ErrorContains(t, err, c.problem)
			require.Equal(t, 1, strings.Count(err.Error(), "\n"), "there is one problem: %v", err)
		})
	}
}

func TestCheck_CountsTheSelectedClasses(t *testing.T) {
	want, err := read(twoClasses, differences, "A")
	require.NoError(t, err)
	var out strings.Builder
	require.NoError(t, check(want, &out, func(names []string, _ bool) (results, error) {
		require.Equal(t, []string{"A"}, names)
		return results{"A#ok[1]": {outcome: passed}, "A#fails[1]": {outcome: failed}, "A#words[1]": {outcome: wording}, "A#inside[1]": {outcome: failed}}, nil
	}))
	require.Equal(t, "requests: 1 passed, 1 more apart from error texts, 1 failed, 1 not applicable\n", out.String())

	want, err = read(twoClasses, differences, "B")
	require.NoError(t, err)
	require.Empty(t, want.known)
}

func TestCheck_FailsIfTheRunnerDoes(t *testing.T) {
	want, err := read(twoClasses, differences, "")
	require.NoError(t, err)
	crash := errors.New("crash")
	require.ErrorIs(t, check(want, t.Output(), func([]string, bool) (results, error) { return nil, crash }), crash)
	_, err = parseResults("Exception in thread main\n")
	require.ErrorContains(t, err, "not a result")
}

func TestCheck_FailsIfTheClusterOfAListedTestIsBroken(t *testing.T) {
	want, err := read("requests A 1\n", "failed: a reason\n\tA#fails[1]\n", "")
	require.NoError(t, err)
	err = check(want, t.Output(), func([]string, bool) (results, error) {
		return parseResults("broken\tbrokersim has exited\nfailed\tA#fails[1]\t1\t\n")
	})
	require.EqualError(t, err, "brokersim has exited")
}

func TestLists_MistakesAreRejected(t *testing.T) {
	for _, c := range []struct{ classes, differences, only, message string }{
		{"requests A\n", "", "", "classes.txt:1: write a suite"},
		{"requests A 0\n", "", "", "classes.txt:1: write a suite"},
		{twoClasses, "\tA#a[1]\n", "", "differences.txt:1: the test has no reason"},
		{twoClasses, "failed: \n", "", "differences.txt:1: write"},
		{twoClasses, "passed: a reason\n", "", "differences.txt:1: write"},
		{twoClasses, "failed: a reason\n\tA#a[1]\n\tA#a[1]\n", "", "differences.txt:3: the test is listed twice"},
		{twoClasses, "failed: a reason\n\tC#a[1]\n", "", "differences.txt:2: the test's class is not in classes.txt"},
		{twoClasses, "", "C", `no class in classes.txt matches "C"`},
	} {
		_, err := read(c.classes, c.differences, c.only)
		require.ErrorContains(t, err, c.message)
	}
}

func TestLists_OfThisDirectoryAreValid(t *testing.T) {
	_, err := readExpectations(os.DirFS("."), regexp.MustCompile(""))
	require.NoError(t, err)
}
