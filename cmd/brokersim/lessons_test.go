package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// page/browser/lessons_test.go runs the command to its end.
func TestLessons_LosesNothingOnBadInput(t *testing.T) {
	dir := t.TempDir()
	files := map[string]string{
		"notes/week1.txt": "mine", "site/index.html": "<title>My page</title>",
		"earlier/index.html": `<meta name="generator" content="brokersim lessons">`,
	}
	for name, content := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644))
	}
	require.NoError(t, os.Mkdir(filepath.Join(dir, "locked"), 0o555))
	t.Chdir(dir)
	cases := map[string][]string{
		"needs one folder":           {},
		"one folder to write to":     {"a", "b"},
		"name is empty":              {""},
		"week1.txt is a file":        {"notes/week1.txt"},
		`notes contains "week1.txt"`: {"notes"},
		`site contains "index.html"`: {"site"},
		"cannot write to notes":      {"notes/week1.txt/course"},
	}
	if os.Geteuid() > 0 { // permissions do not stop root, and Windows has none of this kind
		cases["cannot write to locked: permission denied"] = []string{"locked"}
	}
	for want, args := range cases {
		var out, errs bytes.Buffer
		require.Equal(t, 2, execute(t.Context(), append([]string{"lessons"}, args...), nil, &out, &errs), want)
		require.Contains(t, errs.String(), want)
		require.Equal(t, 1, strings.Count(errs.String(), "\n"), errs.String())
		require.Empty(t, out.String())
	}

	interrupted, cancel := context.WithCancel(t.Context())
	cancel()
	var out bytes.Buffer
	require.Equal(t, 1, execute(interrupted, []string{"lessons", "earlier"}, nil, &out, &out))
	require.Contains(t, out.String(), "interrupted; nothing was written")

	for name, content := range files {
		kept, err := os.ReadFile(name)
		require.NoError(t, err)
		require.Equal(t, content, string(kept))
		entries, err := os.ReadDir(filepath.Dir(name))
		require.NoError(t, err)
		require.Len(t, entries, 1)
	}
}
