package repotest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A renamed test would return to the gate's race step unnoticed, and a test that needs the tag synctests would not run
// in the gate at all.
func TestRaceNightly_ListsTestsThatRunWithoutTheTag(t *testing.T) {
	list, err := os.ReadFile(".ci/race-nightly.txt")
	require.NoError(t, err)
	var names []string
	for line := range strings.Lines(string(list)) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			names = append(names, line)
		}
	}
	require.NotEmpty(t, names)

	missing := slices.Clone(names)
	for _, p := range packages(t) {
		files, err := filepath.Glob(filepath.Join(".", short(p.ImportPath), "*_test.go"))
		require.NoError(t, err)
		for _, file := range files {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			for _, function := range strings.Split(string(text), "\nfunc ") {
				name, _, _ := strings.Cut(function, "(")
				if slices.Contains(names, name) {
					missing = slices.DeleteFunc(missing, func(m string) bool { return m == name })
					require.NotContains(t, function, "VirtualClients", "%s needs the tag synctests", name)
					require.False(t, strings.HasPrefix(string(text), "//go:build synctests"), "%s needs the tag synctests", name)
				}
			}
		}
	}
	require.Empty(t, missing, "no test has these names")
}
