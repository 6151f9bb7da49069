package main

import (
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestDocumentsAgreeWithTheFigures(t *testing.T) {
	project := os.DirFS("../..")
	r, err := readResults(project)
	require.NoError(t, err)
	files, err := r.files(project)
	require.NoError(t, err)
	require.Contains(t, files, "README.md")
	for name, want := range files {
		if path.Ext(name) == ".svg" {
			continue // the last digit of a logarithm depends on the processor
		}
		have, err := fs.ReadFile(project, name)
		require.NoError(t, err)
		require.Equal(t, string(want), string(have), "%s disagrees with %s: go run ./bench/report -runs 0", name, figuresFile)
	}
	for name, q := range quotes {
		require.Contains(t, string(files["docs/performance.md"]), quoteBegins+name+"-->")
		kept := func(t target) bool { return q.figure == t.of.over(t.over) || q.figure == t.best.over(t.bestOver) }
		require.True(t, !strings.Contains(q.name, dividedBy) || slices.ContainsFunc(targets, kept), "%s is no target's ratio", name)
	}
}

func figuresFS(text []byte) fs.FS { return fstest.MapFS{figuresFile: {Data: text}} }

func TestMerge_KeepsOtherFigures(t *testing.T) {
	r, err := readResults(figuresFS(parsed(t).text()))
	require.NoError(t, err)
	require.Equal(t, parsed(t), r)
	ours, theirs := figure{acks + "brokersim-rf1", "p50-us"}, figure{acks + "kfake", "p50-us"}
	r.merge(sampled(t, "run: 1\nBenchmark"+ours.name+" 1 5 p50-us\n"), time.Time{})
	require.Equal(t, spread{5, 5, 5}, r.of(ours))
	require.Equal(t, spread{90, 95, 100}, r.of(theirs))
	require.Equal(t, spread{0.7, 0.85, 1}, r.ratio(ours, theirs), "figures of different sessions must not be compared")
	require.Len(t, r.sessions, 2)
	r.merge(sampled(t, threeRuns), time.Time{})
	require.Len(t, r.sessions, 1)
}

func TestQuotesAreFilled(t *testing.T) {
	r := parsed(t)
	r.merge(sampled(t, "BenchmarkIdleHour/of=cluster 1 1234000000 ns/op\nBenchmarkIdleHour/of=timers 1 617000000 ns/op\n"+
		strings.Repeat("BenchmarkOffsetCommit/members=64/rf=3-2 1 33712 commits/s\n", 5)), time.Time{})
	for name, want := range map[string]string{
		"idle-hour": "1.2 s (one run)", "idle-timers": "2.0 times (one run)", "offset-commits": "34,000", "start": "not measured",
	} {
		got, err := r.fill("a <!--=" + name + "-->stale<!--/--> b")
		require.NoError(t, err)
		require.Equal(t, "a <!--="+name+"-->"+want+"<!--/--> b", got)
	}
	_, err := r.fill("<!--=statr--><!--/-->")
	require.ErrorContains(t, err, `did you mean "start"?`)
	_, err = r.fill("<!--=start-->4 ms and <!--=death-->1 ms<!--/-->")
	require.ErrorContains(t, err, "must end with")
}

func TestSectionsAreChosenByName(t *testing.T) {
	chosen, err := stepsOfSections("start, produce")
	require.NoError(t, err)
	require.Len(t, chosen, 2)
	_, err = stepsOfSections("acks")
	require.ErrorContains(t, err, `did you mean "ack"?`)
}

func FuzzReadResults(f *testing.F) {
	f.Add([]byte("promise: a: b\nsitting: today\nStart\tms/start\t5\t1\t2\t3\n"))
	f.Add([]byte("Start\tms/start\t5\t1\n"))
	f.Fuzz(func(_ *testing.T, text []byte) {
		if r, err := readResults(figuresFS(text)); err == nil {
			r.writeMarkdown(io.Discard)
		}
	})
}
