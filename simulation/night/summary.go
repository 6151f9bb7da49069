package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

// A summary holds the totals of the runs so far.
type summary struct {
	begun     time.Time
	runs      int
	failed    []run
	simulated time.Duration
	faults    map[string]int
}

// extentLine matches what a run prints of its simulation.Coverage.
var extentLine = regexp.MustCompile(`extent: (\{.*\})`)

// add counts a run, and reports whether it passed. A run that has simulated nothing counts as failed.
func (s *summary) add(r run, output string, failure error) (passed bool) {
	var extent struct {
		Simulated time.Duration
		Faults    map[string]int
	}
	line := extentLine.FindStringSubmatch(output)
	passed = line != nil && json.Unmarshal([]byte(line[1]), &extent) == nil && extent.Simulated > 0 && failure == nil
	s.runs++
	s.simulated += extent.Simulated
	for kind, n := range extent.Faults {
		s.faults[kind] += n
	}
	if !passed {
		s.failed = append(s.failed, r)
	}
	return passed
}

func (s *summary) passed() bool { return s.runs > 0 && len(s.failed) == 0 }

func (s *summary) String() string {
	var b strings.Builder
	faults := 0
	for _, kind := range slices.Sorted(maps.Keys(s.faults)) {
		fmt.Fprintf(&b, "%8d  %s\n", s.faults[kind], kind)
		faults += s.faults[kind]
	}
	for _, r := range s.failed {
		fmt.Fprintf(&b, "failed: add %q to simulation/seeds.txt; to run it again: %s\n", r, r.command())
	}
	fmt.Fprintf(&b, "verdict: seeds=%d red=%d faults=%d simulated=%.2fh took=%v\n", s.runs, len(s.failed), faults, s.simulated.Hours(), time.Since(s.begun).Round(time.Second))
	return b.String()
}
