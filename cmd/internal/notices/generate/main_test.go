package main

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// This test covers only this machine's system, because the others need modules that may not be downloaded.
// .ci/release checks all of them.
func TestNotices_CoverEveryLinkedModule(t *testing.T) {
	text, err := os.ReadFile("../NOTICES.txt")
	require.NoError(t, err)
	modules, err := linkedModules([]target{{"brokersim", runtime.GOOS, runtime.GOARCH}})
	require.NoError(t, err)
	require.Contains(t, modules, "github.com/hashicorp/raft")
	for path, m := range modules {
		section, err := m.section()
		require.NoError(t, err)
		for part := range strings.SplitSeq(section, "\n--- ") { // another system may add a file in between
			require.True(t, strings.Contains(string(text), part), `%s: run "go generate ./cmd/internal/notices"`, path)
		}
	}
}

func TestSection_HasTheLicensesOfLinkedDirectoriesOnly(t *testing.T) {
	root := t.TempDir()
	m := module{title: "lib v1", root: root, dirs: map[string]bool{root: true}}
	_, err := m.section()
	require.ErrorContains(t, err, "lib v1 has no license file")

	for _, name := range []string{"LICENSE.md", "NOTICE", "license.go", "used/COPYING", "unused/LICENSE"} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte("text of "+name+"\r\n"), 0o644))
	}
	m.dirs[filepath.Join(root, "used")] = true
	section, err := m.section()
	require.NoError(t, err)
	_, files, _ := strings.Cut(section, "--- ")
	require.Equal(t, "LICENSE.md\n\ntext of LICENSE.md\n\n--- NOTICE\n\ntext of NOTICE\n\n--- used/COPYING\n\ntext of used/COPYING\n", files)
}
