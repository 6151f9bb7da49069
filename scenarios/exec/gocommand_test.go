package exec

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/search/overlay"
)

// enterShopModule copies testdata/shop into a module that requires this one, and makes that the working directory.
func enterShopModule(t *testing.T) {
	const ours = "github.com/brokersim/brokersim"
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	mod, err := os.ReadFile("../../go.mod")
	require.NoError(t, err)
	sum, err := os.ReadFile("../../go.sum")
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/shop")))
	t.Chdir(dir)
	renamed := strings.Replace(string(mod), ours, "example.com/shop", 1)
	writeOldFile(t, "go.mod", renamed+fmt.Sprintf("require %s v0.0.0\nreplace %[1]s => %q\n", ours, root))
	writeOldFile(t, "go.sum", string(sum))
}

// writeOldFile backdates the file, because the go command caches no result that depends on a very new one.
func writeOldFile(t *testing.T, name, text string) {
	require.NoError(t, os.WriteFile(name, []byte(text), 0o644))
	require.NoError(t, os.Chtimes(name, time.Time{}, time.Now().Add(-time.Hour)))
}

func TestGoCommand_SeesWhatProgramsReadAndCover(t *testing.T) {
	clustertest.NeedOverlay(t)
	enterShopModule(t)
	run := func(test string) string {
		command, err := overlay.GoTest(t.Context(), []string{"-vet=off", "-cover", "-run", test, "."})
		require.NoError(t, err)
		output, err := command.Cmd(t.Context()).CombinedOutput()
		require.NoError(t, err, "%s", output)
		return string(output)
	}
	const cached = "(cached)"
	writeOldFile(t, "config.txt", "acks=all")
	writeOldFile(t, "maintenance.txt", "")
	assert.Contains(t, run("TestSearch"), "coverage: 100.0%")
	require.Contains(t, run("TestSearch"), cached, "nothing has changed")

	writeOldFile(t, "config.txt", "acks=1")
	assert.NotContains(t, run("TestSearch"), cached, "a file has changed")
	writeOldFile(t, "maintenance.txt", "today")
	assert.NotContains(t, run("TestSearch"), cached, "the result of Stat has changed")
	t.Setenv("SHOP_REGION", "eu")
	assert.NotContains(t, run("TestSearch"), cached, "a variable has changed")

	run("TestEarlyExit")
	assert.NotContains(t, run("TestEarlyExit"), cached, "the inputs are unknown")
}
