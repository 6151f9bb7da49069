package repotest

import (
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// These tests keep the repository easy to survey.

func TestRoot_HasAtMost60Entries(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "git", "ls-files").Output()
	if err != nil || len(out) == 0 {
		t.Skip("only git knows which files belong to the repository, and this is no checkout of it")
	}
	var entries []string
	for line := range strings.Lines(string(out)) {
		entry, _, _ := strings.Cut(strings.TrimSpace(line), "/")
		entries = append(entries, entry)
	}
	entries = slices.Compact(entries)
	require.Contains(t, entries, "go.mod")
	require.LessOrEqual(t, len(entries), 60, "merge files that split one subject, or move code that is not API below internal: %v", entries)
}

func TestGroup_HasAtMost75Methods(t *testing.T) {
	files, err := filepath.Glob("consumergroup/*.go")
	require.NoError(t, err)
	var methods []string
	for _, file := range files {
		for _, name := range declared(t, file) {
			if method, ok := strings.CutPrefix(name, "Group."); ok {
				methods = append(methods, method)
			}
		}
	}
	require.Contains(t, methods, "Handle")
	require.LessOrEqual(t, len(methods), 75, "put the rules of one protocol into classicGroup, consumerGroup or shareGroup: %v", methods)
}

// A list of packages, as on pkg.go.dev, shows only the first sentence of each package comment.
func TestEnginePackages_SayThatTestsNeedNotImportThem(t *testing.T) {
	users, checked := usersPackages(t), 0
	for _, p := range packages(t) {
		onlyTests := len(p.GoFiles) == 0 || slices.Equal(p.GoFiles, []string{"doc.go"})
		if p.Name == "main" || onlyTests || strings.Contains(p.ImportPath+"/", "/internal/") || slices.Contains(users, p.ImportPath) {
			continue
		}
		checked++
		if want := "Package " + p.Name + ", which tests need not import, "; !strings.HasPrefix(p.Doc, want) {
			t.Errorf("%s is not in .ci/promised/users.txt, so its package comment must begin with %q: %s", short(p.ImportPath), want, p.Doc)
		}
	}
	require.Greater(t, checked, 20)
}

func TestRootPackageComment_NamesThePackagesForUsers(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "doc.go", nil, parser.ParseComments|parser.PackageClauseOnly)
	require.NoError(t, err)
	for _, name := range usersPackages(t) {
		if name != module {
			require.Contains(t, file.Doc.Text(), "["+name+"]")
		}
	}
}
