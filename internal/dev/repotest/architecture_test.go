package repotest

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const module = "github.com/brokersim/brokersim"

// A row of importTable says what a package, or all below "name/...", may import.
type row struct {
	name      string
	ours      string // packages of this module, separated by spaces
	libraries string // parts of their paths: kmsg means github.com/twmb/franz-go/pkg/kmsg
}

// allRows returns importTable, followed by a row for each package that every package may import.
func allRows() []row {
	rows := slices.Clone(importTable)
	for i := range rows {
		rows[i].ours += " " + strings.Join(importableByAll, " ")
	}
	libraries := map[string]string{"internal/base/wording": "kmsg"}
	for _, name := range importableByAll {
		rows = append(rows, row{name: name, libraries: libraries[name]})
	}
	return rows
}

func TestImports_FollowTheTable(t *testing.T) {
	rows := allRows()
	for _, p := range packages(t) {
		name := short(p.ImportPath)
		from, ok := rowOf(rows, name)
		require.True(t, ok, "package %s has no row in importTable", name)
		if from.name == "scenarios/..." { // these packages are nothing but tests
			p.Imports = append(p.Imports, p.TestImports...)
		}
		for _, imported := range p.Imports {
			if !from.allows(imported) {
				t.Errorf("%s imports %s: its row in importTable does not name that", name, short(imported))
			}
		}
	}
}

func TestImportTable_HasNoUpwardImports(t *testing.T) {
	require.Empty(t, upward(allRows()))
	require.Equal(t, []string{"a -> c", "b -> a"}, upward([]row{{name: "a", ours: "b c"}, {name: "b", ours: "a"}}))
}

// upward lists the allowed imports whose target is not a row further down in the table.
func upward(rows []row) (wrong []string) {
	for i, from := range rows {
		for to := range strings.FieldsSeq(from.ours) {
			below := func(r row) bool { return r.name == to }
			if to != "./..." && to != from.name && !slices.ContainsFunc(rows[i+1:], below) {
				wrong = append(wrong, from.name+" -> "+to)
			}
		}
	}
	return wrong
}

func rowOf(rows []row, name string) (row, bool) {
	i := slices.IndexFunc(rows, func(r row) bool { return covers(r.name, name) })
	if i < 0 {
		return row{}, false
	}
	return rows[i], true
}

// allows reports whether the packages of a row may import a package: one of ours, a library, or one of Go's.
func (r row) allows(path string) bool {
	name := short(path)
	first, _, _ := strings.Cut(name, "/")
	switch {
	case name != path: // ours
		return slices.ContainsFunc(strings.Fields(r.ours), func(o string) bool { return covers(o, name) })
	case strings.Contains(first, "."):
		return r.libraries == "..." ||
			slices.ContainsFunc(strings.Fields(r.libraries), func(l string) bool { return slices.Contains(strings.Split(path, "/"), l) })
	}
	return true
}

// covers reports whether a name, or a pattern such as broker/..., matches a package of ours.
func covers(pattern, name string) bool {
	dir, all := strings.CutSuffix(pattern, "/...")
	return pattern == name || all && (dir == "." || dir == name || strings.HasPrefix(name, dir+"/"))
}

// short returns a package's path from the module's root, which is ".".
func short(path string) string {
	if path == module {
		return "."
	}
	return strings.TrimPrefix(path, module+"/")
}

type listed struct {
	ImportPath  string
	Name        string
	Doc         string   // the first sentence of the package comment
	GoFiles     []string // that are not tests
	Imports     []string // of the files that are not tests
	TestImports []string
}

func packages(t *testing.T) (all []listed) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "list", "-json=ImportPath,Name,Doc,GoFiles,Imports,TestImports", "./...").Output()
	if e := (*exec.ExitError)(nil); errors.As(err, &e) {
		t.Fatalf("go list: %s", e.Stderr)
	}
	require.NoError(t, err)
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		var p listed
		err := d.Decode(&p)
		if errors.Is(err, io.EOF) {
			return all
		}
		require.NoError(t, err)
		all = append(all, p)
	}
}

// The import check must reject forbidden imports; otherwise it could pass vacuously.
func TestImportTable_RejectsForbiddenImports(t *testing.T) {
	rows := allRows()
	for _, c := range []struct {
		from, to string
		ok       bool
	}{
		{"broker", module + "/coordinator", false},
		{"coordinator", module + "/broker", false},
		{"replication", module + "/wire", false},
		{"metadata", "github.com/stretchr/testify/require", false},
		{"broker", module + "/internal/sim/network", false},
		{"brokertest", module + "/broker", false},
		{"examples/failover", module + "/coordinator", false},
		{".", module + "/replication", false},
		{"partition", module + "/partition/batchtest", false},
		{"scenarios/groups", module + "/coordinator", false},
		{"bench/report", module + "/coordinator/state", true},
		{"coordinator", "github.com/hashicorp/raft", true},
		{"event", module + "/internal/base/guard", true},
		{"event", "encoding/json", true},
		{"brokertest", module, true},
	} {
		from, ok := rowOf(rows, c.from)
		require.True(t, ok, c.from)
		require.Equal(t, c.ok, from.allows(c.to), "%s may import %s", c.from, c.to)
	}
	_, ok := rowOf(rows, "internal/util")
	require.False(t, ok)
}
