package main

import (
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

// figuresFile is the one source of every figure that the project states.
const figuresFile = "bench/figures.txt"

// results holds the latest value of every figure, and of every ratio that a target uses. Ratios are stored, not
// computed from the stored figures, because only figures of the same run may be compared.
type results struct {
	guarantees []string // what an acknowledgement means, by system
	sessions   []string // the time, machine and load of each measurement session, oldest first
	entries    map[figure]entry
}

// An entry summarizes the runs of one figure.
type entry struct {
	session string
	runs    int
	spread  // the smallest, the median and the largest
}

const dividedBy = " over "

// over returns the key under which the ratio of f to b is stored, or f if b is empty.
func (f figure) over(b figure) figure {
	if b.name == "" {
		return f
	}
	return figure{f.name + dividedBy + b.name, f.unit}
}

func (r *results) of(f figure) spread       { return r.entries[f].spread }
func (r *results) ratio(a, b figure) spread { return r.of(a.over(b)) }

// merge replaces the figures that m has measured, and keeps the others.
func (r *results) merge(m *samples, now time.Time) {
	began := cmp.Or(m.began, now.Format(time.DateTime+".000"))
	session := fmt.Sprintf("%s: %s; %d cores, %s", began, strings.Join(m.machine, ", "), runtime.NumCPU(), runtime.Version())
	if len(m.load) > 0 {
		session += "; load " + strings.Join(m.load, ", ")
	}
	keep := func(a, b figure) {
		if s := m.ratio(a, b); len(s) > 0 {
			r.entries[a.over(b)] = entry{session, len(s), spread{s.min(), s.median(), s.max()}}
		}
	}
	for name, units := range m.figures {
		for unit := range units {
			if unit != "ns/op" || len(units) == 1 { // drop ns/op if the benchmark reports a more specific metric
				keep(figure{name, unit}, figure{})
			}
		}
	}
	for _, t := range targets {
		keep(t.of, t.over)
		keep(t.best, t.bestOver)
	}
	if len(m.guarantees) > 0 {
		r.guarantees = m.guarantees
	}
	used := map[string]bool{}
	for _, e := range r.entries {
		used[e.session] = true
	}
	r.sessions = slices.DeleteFunc(addOnce(r.sessions, session), func(s string) bool { return !used[s] })
}

func (r *results) figures() []figure {
	return slices.SortedFunc(maps.Keys(r.entries), func(a, b figure) int {
		return slices.Compare([]string{a.name, a.unit}, []string{b.name, b.unit})
	})
}

// text returns the content of figuresFile.
func (r *results) text() []byte {
	w := bytes.NewBufferString("# Written by bench/report. Benchmark, unit, runs; then smallest, median and largest, or the median alone.\n")
	for _, p := range r.guarantees {
		fmt.Fprintf(w, "promise: %s\n", p)
	}
	for _, session := range r.sessions {
		fmt.Fprintf(w, "sitting: %s\n", session)
		for _, f := range r.figures() {
			if e := r.entries[f]; e.session == session {
				fmt.Fprintf(w, "%s\t%s\t%d", f.name, f.unit, e.runs)
				for _, v := range e.spread {
					fmt.Fprintf(w, "\t%g", v)
				}
				fmt.Fprintln(w)
			}
		}
	}
	return w.Bytes()
}

func readResults(project fs.FS) (*results, error) {
	text, err := fs.ReadFile(project, figuresFile)
	if err != nil {
		return nil, fmt.Errorf("%w; run this in the project's root", err)
	}
	r := &results{entries: map[figure]entry{}}
	for i, line := range strings.Split(string(text), "\n") {
		switch key, value, _ := strings.Cut(line, ": "); {
		case line == "" || line[0] == '#':
		case key == "promise":
			r.guarantees = append(r.guarantees, value)
		case key == "sitting":
			r.sessions = append(r.sessions, value)
		case !r.readEntry(strings.Split(line, "\t")):
			return nil, fmt.Errorf("%s:%d: expected a figure, after a sitting: line", figuresFile, i+1)
		}
	}
	return r, nil
}

func (r *results) readEntry(cells []string) bool {
	if len(cells) < 4 || len(r.sessions) == 0 {
		return false
	}
	var numbers spread
	for _, cell := range cells[2:] {
		v, err := strconv.ParseFloat(cell, 64)
		if err != nil {
			return false
		}
		numbers = append(numbers, v)
	}
	r.entries[figure{cells[0], cells[1]}] = entry{r.sessions[len(r.sessions)-1], int(numbers[0]), numbers[1:]}
	return true
}
