package external

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLayout_KeepsWritesAwayFromTheUsersFiles(t *testing.T) {
	if checkSystem() != nil {
		t.Skip("the search does not run on this system")
	}
	t.Chdir(t.TempDir())
	names := []string{"app.py", "state/deep/checkpoint", "data/out.log"}
	for i := range maxCopiedEntries {
		names = append(names, fmt.Sprint("data/many/", i))
	}
	for _, name := range names {
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o777))
		require.NoError(t, os.WriteFile(name, []byte("original"), 0o777))
	}
	l, err := newLayout(&Options{Command: []string{"./app.py"}}, []string{"data/out.log"})
	require.NoError(t, err)
	require.Equal(t, []string{"data/many"}, l.linkedDirs)
	dir := filepath.Join(t.TempDir(), "1")
	require.NoError(t, l.create(dir, strings.NewReplacer()))
	require.FileExists(t, filepath.Join(dir, "state/deep/checkpoint"))
	require.FileExists(t, filepath.Join(dir, "data/many/7"))
	require.NoFileExists(t, filepath.Join(dir, "data/out.log"))
	for _, name := range names[:3] {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("changed"), 0o666))
		content, err := os.ReadFile(name)
		require.NoError(t, err)
		require.Equal(t, "original", string(content), name)
	}
}

func TestLayout_CopiesLargeFilesAndDatabasesAndNamesEachLink(t *testing.T) {
	if checkSystem() != nil {
		t.Skip("the search does not run on this system")
	}
	t.Chdir(t.TempDir())
	create := func(name, start string, size int64) {
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o777))
		require.NoError(t, os.WriteFile(name, []byte(start), 0o666))
		require.NoError(t, os.Truncate(name, size))
	}
	elsewhere := filepath.Join(t.TempDir(), "file")
	create(elsewhere, "", 10)
	create("export.csv", "", 2*maxSmallFile)
	create("ledger.db", "", maxCopiedFile+1)
	create("ledger.db-wal", "", 10)
	create("unnamed", sqliteHeader, maxCopiedFile+1)
	create("model.bin", "", maxCopiedFile+1)
	create("data/shop.sqlite3", "", 10)
	for i := range maxCopiedEntries {
		create(fmt.Sprint("data/many/", i), "", 0)
	}
	for name, target := range map[string]string{"linked.db": elsewhere, "notes": elsewhere, "volume": filepath.Dir(elsewhere)} {
		require.NoError(t, os.Symlink(target, name))
	}
	l, err := newLayout(&Options{Command: []string{"sh"}}, nil)
	require.NoError(t, err)
	dir := filepath.Join(t.TempDir(), "1")
	require.NoError(t, l.create(dir, strings.NewReplacer()))
	for _, name := range []string{"export.csv", "ledger.db", "ledger.db-wal", "unnamed", "data/shop.sqlite3", "linked.db"} {
		original, err := os.Stat(name)
		require.NoError(t, err)
		copied, err := os.Stat(filepath.Join(dir, name))
		require.NoError(t, err)
		require.False(t, os.SameFile(original, copied), name)
		require.Equal(t, original.Size(), copied.Size(), name)
	}

	var said []string
	s := &search{layout: l, progress: func(p Progress) { said = append(said, p.Text) }}
	s.warnOfLinks()
	require.Len(t, said, 2)
	require.Regexp(t, "^these directories .*: data/many, volume$", said[0])
	require.Regexp(t, "^these files .*: model.bin, notes$", said[1])
	require.Equal(t, said[1:], s.report.Warnings)
}
