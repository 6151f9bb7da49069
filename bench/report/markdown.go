package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
)

// writeMarkdown writes RESULTS.md.
func (r *results) writeMarkdown(w io.Writer) {
	fmt.Fprintf(w, `# Results

%[1]smake bench-report%[1]s measures, keeps the figures in [figures.txt](figures.txt), and writes this page from them.
[README.md](README.md) explains what is measured.

Each ratio compares two figures of the same run. The tables show the median, the minimum and the maximum. The column *limit*
is the same ratio with a baseline in brokersim's place: a no-op server, or plain write(2) calls of the size that the log writes.
A row without a target is only a comparison, for example because the baseline itself would miss the target.
[Optimizations and limits](../docs/optimizations.md#limits) explains the missed targets.

Each figure comes from the last of these measurement sessions that included it. The load is the load average before each run,
including the report's own work. It exceeds the number of cores after runs that include Apache Kafka.

`, "`")
	for i, session := range r.sessions {
		fmt.Fprintf(w, "%d. %s\n", i+1, session)
	}
	r.targets(w)
	r.systems(w)
	fmt.Fprint(w, "\n## Plots\n\nMedians; the bands reach from the smallest to the largest run.\n\n")
	for _, name := range order {
		fmt.Fprintf(w, "![%s](plots/%s.svg)\n\n", strings.ReplaceAll(name, "-", " "), name)
	}
	r.all(w)
}

// origin returns two table cells: the number of runs that a figure is based on, and the number of its measurement
// session.
func (r *results) origin(f figure) string {
	e := r.entries[f]
	return fmt.Sprintf("%d | %d", e.runs, slices.Index(r.sessions, e.session)+1)
}

func (r *results) targets(w io.Writer) {
	group := ""
	for _, t := range targets {
		if t.group != group {
			group = t.group
			fmt.Fprintf(w, "\n## %s\n\n| | median | min .. max | target | | limit | runs | session |\n|---|--:|--:|--:|---|--:|--:|--:|\n", group)
		}
		s, sign := r.ratio(t.of, t.over), "≥"
		if t.upperBound {
			sign = "≤"
		}
		bound := fmt.Sprintf("%s %s", sign, formatThreeDigits(t.bound))
		verdict := "missed"
		if t.bound == noBound {
			bound, verdict = "", ""
		} else if t.met(s) {
			verdict = "met"
		}
		if len(s) == 0 {
			fmt.Fprintf(w, "| %s | not measured | | %s | | | | |\n", t.what, bound)
			continue
		}
		limit := ""
		if best := r.ratio(t.best, t.bestOver); len(best) > 0 {
			limit = formatThreeDigits(best.median())
		}
		fmt.Fprintf(w, "| %s | %s | %s .. %s | %s | %s | %s | %s |\n", t.what, formatThreeDigits(s.median()), formatThreeDigits(s.min()), formatThreeDigits(s.max()), bound, verdict, limit, r.origin(t.of.over(t.over)))
	}
}

// systems writes what an acknowledgement means in each system, as the peers' benchmarks have
// printed it.
func (r *results) systems(w io.Writer) {
	fmt.Fprint(w, "\n## What an acknowledgement means\n\n| system | a record is |\n|---|---|\n")
	for _, p := range r.guarantees {
		name, what, _ := strings.Cut(p, ": ")
		fmt.Fprintf(w, "| %s | %s |\n", name, what)
	}
}

// all writes every figure.
func (r *results) all(w io.Writer) {
	fmt.Fprint(w, "## Every figure\n\nMedian (smallest .. largest).\n\n| benchmark | | runs | session |\n|---|---|--:|--:|\n")
	var rows []figure // the first of each benchmark
	cells := map[string][]string{}
	for _, f := range r.figures() {
		s := r.of(f)
		if strings.Contains(f.name, dividedBy) || s.max() == 0 && f.unit != "allocs/op" {
			continue
		}
		if cells[f.name] == nil {
			rows = append(rows, f)
		}
		cells[f.name] = append(cells[f.name], fmt.Sprintf("%s (%s .. %s) %s", formatThreeDigits(s.median()), formatThreeDigits(s.min()), formatThreeDigits(s.max()), f.unit))
	}
	for _, f := range rows {
		fmt.Fprintf(w, "| %s | %s | %s |\n", f.name, strings.Join(cells[f.name], "<br>"), r.origin(f))
	}
}

// formatThreeDigits formats v with about three significant digits.
func formatThreeDigits(v float64) string {
	switch {
	case v == 0:
		return "0"
	case v < 0:
		return "-" + formatThreeDigits(-v)
	case v >= 1e6:
		return fmt.Sprintf("%.2f M", v/1e6)
	case v >= 1e4:
		return fmt.Sprintf("%.0f k", v/1e3)
	case v >= 100:
		return fmt.Sprintf("%.0f", v)
	case v >= 10:
		return fmt.Sprintf("%.1f", v)
	}
	return fmt.Sprintf("%.2f", v)
}
