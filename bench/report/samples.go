package main

import (
	"bufio"
	"errors"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// samples are the figures of several runs, by the benchmark's name and then by the unit.
type samples struct {
	began      string   // the time of the measurement, if this command has made it
	machine    []string // goos, goarch, cpu
	load       []string // load averages before each run
	guarantees []string // what an acknowledgement means, by system
	figures    map[string]map[string][]sample
}

// A sample is the value of a figure in one run. A failed run has no sample.
type sample struct {
	run   int
	value float64
}

// line matches "BenchmarkName-2 10 123 ns/op 45 MB/s", in which the suffix is GOMAXPROCS.
var line = regexp.MustCompile(`^Benchmark(\S+?)(?:-\d+)?\s+\d+\s+(\S.*)$`)

var errSeveralMeasurements = errors.New("the file joins several measurements; give each to -from by itself")

// parse reads what go test -bench printed.
func parse(r io.Reader) (*samples, error) {
	got, run := &samples{figures: map[string]map[string][]sample{}}, 0
	ended := false
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		text := lines.Text()
		key, value, _ := strings.Cut(text, ": ")
		switch key {
		case "goos", "goarch", "cpu":
			got.machine = addOnce(got.machine, value)
		case "began":
			if got.began != "" || len(got.figures) > 0 {
				return nil, errSeveralMeasurements
			}
			got.began = value
		case "ended":
			ended = true
		case "run":
			run, _ = strconv.Atoi(value)
		case "load":
			got.load = append(got.load, value)
		case "promise":
			got.guarantees = addOnce(got.guarantees, value)
		}
		m := line.FindStringSubmatch(text)
		if m == nil {
			continue
		}
		if ended {
			return nil, errSeveralMeasurements
		}
		fields := strings.Fields(m[2])
		for i := 0; i+1 < len(fields); i += 2 {
			v, err := strconv.ParseFloat(fields[i], 64)
			if err != nil {
				break
			}
			got.add(m[1], fields[i+1], sample{run, v})
		}
	}
	return got, lines.Err()
}

func addOnce(list []string, value string) []string {
	if slices.Contains(list, value) {
		return list
	}
	return append(list, value)
}

func (ss *samples) add(name, unit string, s sample) {
	if ss.figures[name] == nil {
		ss.figures[name] = map[string][]sample{}
	}
	ss.figures[name][unit] = append(ss.figures[name][unit], s)
}

// A figure identifies one metric of one benchmark.
type figure struct{ name, unit string }

func (ss *samples) of(f figure) (s spread) {
	for _, of := range ss.figures[f.name][f.unit] {
		s = append(s, of.value)
	}
	return s
}

// ratio returns a divided by b, run by run, or a alone if b is empty.
func (ss *samples) ratio(a, b figure) (s spread) {
	if b.name == "" {
		return ss.of(a)
	}
	for _, over := range ss.figures[a.name][a.unit] {
		for _, under := range ss.figures[b.name][b.unit] {
			if over.run == under.run {
				s = append(s, over.value/under.value)
			}
		}
	}
	return s
}

// A spread has the values of several runs.
type spread []float64

func (s spread) sorted() []float64 { return slices.Sorted(slices.Values(s)) }

func (s spread) median() float64 {
	v := s.sorted()
	if n := len(v); n%2 == 1 {
		return v[n/2]
	} else if n > 0 {
		return (v[n/2-1] + v[n/2]) / 2
	}
	return 0
}

func (s spread) min() float64 { return slices.Min(s) }
func (s spread) max() float64 { return slices.Max(s) }
