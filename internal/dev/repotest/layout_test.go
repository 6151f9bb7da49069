package repotest

import (
	"go/parser"
	"go/token"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// These tests check that the package comments lead users to the packages that are meant for them.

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
