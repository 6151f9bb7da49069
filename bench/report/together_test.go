package main

import (
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"
)

func projectSets(t *testing.T) (*results, []figureSet) {
	project := os.DirFS("../..")
	r, err := readResults(project)
	require.NoError(t, err)
	sets, err := r.figureSets(project)
	require.NoError(t, err)
	return r, sets
}

func TestFigureSets_EachComesFromOneSession(t *testing.T) {
	r, sets := projectSets(t)
	require.NoError(t, r.checkSessions(sets))
	for _, set := range sets {
		require.NotEmpty(t, set.figures, set.name)
		for _, f := range set.figures {
			measured := slices.ContainsFunc(steps, func(s step) bool { return s.measures(f) })
			require.Equal(t, measured, len(r.of(f)) > 0, f)
		}
	}
}

func TestCheckSessions_RejectsOneNewFigureInAnySet(t *testing.T) {
	for line, set := range map[string]string{
		"Start 1 5 ms/start":                            "README.md",
		produce + "used/system=kfake 1 5 MB/s":          "throughput-by-record-size",
		acksDisk + "kafka-rf3 1 5 p90-us":               "latency",
		many + "100 1 5 records/s":                      "throughput-by-partitions",
		many + "100 1 5 heap-MiB":                       "growth",
		failover + "nats-r3 1 5 ms/failover":            "failover",
		"Failover/by=silence/client=tuned 1 5 elect-ms": "failover",
	} {
		r, sets := projectSets(t)
		r.merge(sampled(t, "Benchmark"+line), time.Time{})
		require.ErrorContains(t, r.checkSessions(sets), set+" would mix", line)
	}
}

func TestCheckChoice_NamesAllSectionsThatBelongTogether(t *testing.T) {
	_, sets := projectSets(t)
	check := func(only string) error {
		chosen, err := stepsOfSections(only)
		require.NoError(t, err)
		return checkChoice(chosen, sets)
	}
	for only, needed := range map[string]string{
		"start":   "start,failover,ack,failover-peers",
		"produce": "produce,produce-sizes,replicated",
	} {
		require.ErrorContains(t, check(only), "use -only "+needed)
		require.NoError(t, check(needed))
	}
	require.NoError(t, check(""))
	require.NoError(t, check("groups,partitions"))
}

func TestReport_WritesNothingThatWouldMix(t *testing.T) {
	before := parsed(t).text()
	t.Chdir(t.TempDir())
	require.NoError(t, os.CopyFS(".", fstest.MapFS{
		figuresFile:   {Data: before},
		"bench/plots": {Mode: os.ModeDir},
		"README.md":   {},
		"part.txt":    {Data: []byte("Benchmark" + acks + "kfake 1 5 p50-us")},
		"whole.txt":   {Data: []byte(threeRuns)},
	}))
	require.ErrorContains(t, report(5, "produce", "", ""), "would mix")
	require.ErrorContains(t, report(5, "", "part.txt", ""), "would mix")
	after, err := os.ReadFile(figuresFile)
	require.NoError(t, err)
	require.Equal(t, before, after)
	require.NoFileExists(t, "bench/plots/latency.svg")

	require.ErrorContains(t, report(5, "", "README.md", ""), "has no figure")
	require.NoError(t, report(0, "", "", "whole.txt"), "-raw must not empty the file")
	require.NoError(t, report(5, "", "whole.txt", ""))
	require.FileExists(t, "bench/plots/latency.svg")
}

func TestParse_RejectsJoinedMeasurements(t *testing.T) {
	const one = "began: 2026-01-01 10:00:00\n" + threeRuns + "ended: 2026-01-01 11:00:00\n"
	require.Equal(t, "2026-01-01 10:00:00", sampled(t, one).began)
	for _, joined := range []string{one + one, one + threeRuns, threeRuns + one} {
		_, err := parse(strings.NewReader(joined))
		require.ErrorIs(t, err, errSeveralMeasurements)
	}
}
