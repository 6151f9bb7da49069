package main

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func requireFits(t *testing.T, text string) {
	t.Helper()
	for line := range strings.SplitSeq(text, "\n") {
		require.LessOrEqual(t, len([]rune(line)), 100, line)
	}
}

func TestHelpAndGlossary_FitTheScreen(t *testing.T) {
	for _, c := range []struct {
		args, wantText string
		status         int
	}{
		{"-h", "demo", 0},
		{"up -h", "--zookeeper", 0},
		{"demo", "logs-pipeline", 0},
		{"demo acks -h", "--step", 0},
		{"demo ZooKeeper --step", "[Enter]", 0}, // and goes on, since the input has ended
		{"demo failovr", `did you mean "failover"?`, 2},
		{"glossary", "rebalance", 0},
		{"glossary isr", "in-sync replicas", 0},
		{"glossary watermark", "HW", 0},
		{"glossary controller", "coordinator", 0},
		{"glossary epok", "has no entry", 2},
	} {
		var out bytes.Buffer
		require.Equal(t, c.status, execute(t.Context(), strings.Fields(c.args), strings.NewReader(""), &out, &out), &out)
		require.Contains(t, out.String(), c.wantText)
		requireFits(t, out.String())
	}
}

func TestExample_AcceptsControllerForCoordinator(t *testing.T) {
	for _, name := range []string{"no-coordinator", "no-controller", "No Controller"} {
		e, err := example(name)
		require.NoError(t, err, name)
		require.Equal(t, "no-coordinator", e.Name)
	}
}
