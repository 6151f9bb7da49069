package repotest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/search/exact"
)

func TestFailureOf_ReturnsTheOutput(t *testing.T) {
	require.Contains(t, clustertest.FailureOf(t, func() { t.Error("on purpose") }), "on purpose")
}

// Editors read the output of "go test -json", which takes every marked line for a result.
func TestFailureOf_PrintsNoResultOfItsChild(t *testing.T) {
	test, err := exact.Again(t.Context(), "TestFailureOf_ReturnsTheOutput", 0)
	require.NoError(t, err)
	test.Args = append(test.Args, "-test.v=test2json")
	output, err := test.CombinedOutput()
	require.NoError(t, err, "%q", output)
	require.Contains(t, string(output), "\x16--- PASS")
	require.NotContains(t, string(output), "--- FAIL")
}
