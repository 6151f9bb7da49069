package page

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/internal/observe/trace"
)

// This file ends the runs of an example: each with its result, and the last one with a comparison.

// maxCounts is how many figures the scoreboard has room for.
const maxCounts = 4

// A result is how a run of an example has ended.
type result struct {
	headline string
	counts   []trace.Count
}

// A table has a row for each of some runs.
type table struct {
	Head []string   `json:"head"`
	Rows [][]string `json:"rows"`
	Runs []int      `json:"runs"` // for each row, the index of its run
}

// resultLine ends the steps of a run, and returns the line for its result.
func (r *run) resultLine(e *trace.Entry, ms float64) line {
	r.guide.ready, r.guide.wanted, r.guide.followed = false, nil, nil
	r.traffic.touch(ms)
	if counts := slices.Clone(e.Result.Counts); counts != nil {
		r.traffic.score = func() []trace.Count { return counts }
	}
	r.result = &result{e.Result.Headline, r.score()}
	l := line{MS: ms, Kind: "story.verdict", Chapter: "Result", Say: e.Text, Step: e.Result.Headline, Why: e.Result.Why, Record: r.guide.pointed}
	if l.Record != nil {
		l.Part = l.Record.Part
	}
	return l
}

// comparison returns a line that compares the last run with the earlier ones that have counted the same things. It
// returns false if there are none.
func comparison(runs []*run) (line, bool) {
	last := runs[len(runs)-1]
	if last.result == nil {
		return line{}, false
	}
	t := &table{Head: []string{"run"}}
	for _, c := range last.result.counts {
		t.Head = append(t.Head, c.Label)
	}
	for i, r := range runs {
		if r.result == nil {
			continue
		}
		row := []string{r.name}
		for _, label := range t.Head[1:] {
			if at := slices.IndexFunc(r.result.counts, func(c trace.Count) bool { return c.Label == label }); at >= 0 {
				row = append(row, key(r.result.counts[at].N))
			}
		}
		if len(row) == len(t.Head) {
			t.Rows, t.Runs = append(t.Rows, append(row, r.result.headline)), append(t.Runs, i)
		}
	}
	t.Head = append(t.Head, "result")
	step := fmt.Sprintf("The %d runs compared", len(t.Rows))
	return line{
		N: last.last + 1, MS: last.lines[len(last.lines)-1].MS, Kind: "story.comparison", Chapter: "Comparison", Say: step, Step: step, Table: t,
		Why: "Each run had a cluster of its own. Choose a run to step through it again.",
	}, len(t.Rows) > 1
}
