package clustertest

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/search/exact"
)

// NeedOverlay skips the test unless it runs under "brokersim test".
func NeedOverlay(t testing.TB) {
	t.Helper()
	if !exact.HasProcesses() {
		t.Skip(`it needs the overlay: run it with "brokersim test"`)
	}
}

// failingVariable is set in the process in which FailureOf lets a test fail.
const failingVariable = "BROKERSIM_TEST_FAILS"

// FailureOf runs the calling test again in a child process, where it calls fail and ends the test. It requires that the test has
// failed there without a crash, and returns the output. A test can call it once.
func FailureOf(t *testing.T, fail func()) string {
	t.Helper()
	if os.Getenv(failingVariable) != "" {
		fail()
		t.SkipNow()
	}
	child, err := exact.Again(t.Context(), t.Name(), 0, failingVariable+"=1", "TMPDIR="+t.TempDir())
	require.NoError(t, err)
	for i, arg := range child.Args {
		if arg == "-test.v=test2json" { // "go test -json" would take the lines that the child marks for results of the parent
			child.Args[i] = "-test.v=true"
		}
	}
	output, _ := child.CombinedOutput()
	require.Equal(t, 1, child.ProcessState.ExitCode(), "the test should fail, and has printed:\n%s", output)
	t.Logf("it has printed:\n%s", resultMarks.ReplaceAll(output, []byte("$1 - ")))
	return string(output)
}

// resultMarks matches the lines that would look like results of the parent's tests.
var resultMarks = regexp.MustCompile(`(?m)^(\s*)(--- |=== )`)
