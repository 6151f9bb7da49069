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
