package repotest

import (
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A module that requires brokersim gets at least the versions in our module graph, even of modules that we do not import.
// Later versions of prometheus/common have removed packages, such as promlog, that services still import.
func TestRequirements_DoNotRaiseAServicesPrometheus(t *testing.T) {
	const newestMinor = 26
	// Unlike "go mod graph", this needs no file that the build has not downloaded.
	list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{with .Module}}{{.GoMod}}{{end}}", "./...")
	out, err := list.Output()
	require.NoError(t, err)
	files := slices.Compact(strings.Split(strings.TrimSpace(string(out)), "\n"))
	require.Greater(t, len(files), 10)

	requirement := regexp.MustCompile(`github\.com/prometheus/common v0\.(\d+)`)
	for _, file := range files {
		if found := requirement.FindStringSubmatch(document(t, file)); found != nil {
			minor, err := strconv.Atoi(found[1])
			require.NoError(t, err)
			require.LessOrEqual(t, minor, newestMinor, "%s requires %s", file, found[0])
		}
	}
}
