package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// A runner runs the named classes or tests: in parallel, or each alone.
type runner func(names []string, alone bool) (results, error)

// check runs the classes, prints the counts, and returns an error that lists every deviation from the expectations.
// A test with an unexpected outcome runs again alone, and that outcome counts, because parallel tests can disturb each other.
func check(want expectations, out io.Writer, run runner) error {
	var classes []string
	for _, c := range want.classes {
		classes = append(classes, c.name)
	}
	got, err := run(classes, false)
	if err != nil {
		return err
	}
	if again := want.unexpected(got); len(again) > 0 {
		fmt.Fprintln(out, "These tests had an unexpected outcome, and run again alone:")
		for _, test := range again {
			fmt.Fprintf(out, "  %s: %s %s\n", test, got[test].outcome, got[test].detail)
		}
		repeated, err := run(again, true)
		if err != nil {
			return err
		}
		maps.Copy(got, repeated)
	}
	want.printCounts(out, got)

	problems := want.missing(got)
	for _, test := range want.unexpected(got) {
		if r := got[test]; r.outcome == passed {
			problems = append(problems, test+" now passes; remove it from differences.txt")
		} else {
			problems = append(problems, fmt.Sprintf("%s has the new outcome %q; fix that, or give the reason in differences.txt: %s", test, r.outcome, r.detail))
		}
	}
	if len(problems) > 0 {
		return errors.New("the results differ from the lists:\n" + strings.Join(problems, "\n"))
	}
	return nil
}

// unexpected returns the tests whose outcome is not the expected one, in order.
func (e expectations) unexpected(got results) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(got)), func(test string) bool {
		switch known := e.known[test]; known {
		case "":
			return got[test].outcome == passed
		case notApplicable:
			return got[test].outcome == failed
		default:
			return got[test].outcome == known
		}
	})
}

// missing describes the classes with too few results, and the listed tests without one.
func (e expectations) missing(got results) []string {
	ran := map[string]int{}
	for test := range got {
		ran[classOf(test)]++
	}
	var problems []string
	for _, c := range e.classes {
		if ran[c.name] < c.tests {
			problems = append(problems, fmt.Sprintf("%s ran %d tests, but classes.txt expects %d", c.name, ran[c.name], c.tests))
		}
	}
	for _, test := range slices.Sorted(maps.Keys(e.known)) {
		if _, ok := got[test]; !ok {
			problems = append(problems, test+" is in differences.txt, but did not run")
		}
	}
	return problems
}

func (e expectations) printCounts(out io.Writer, got results) {
	suites := map[string]string{}
	counts := map[string]map[outcome]int{}
	for _, c := range e.classes {
		suites[c.name], counts[c.suite] = c.suite, map[outcome]int{}
	}
	for test, r := range got {
		if r.outcome == failed && e.known[test] == notApplicable {
			r.outcome = notApplicable
		}
		counts[suites[classOf(test)]][r.outcome]++
	}
	for _, suite := range slices.Sorted(maps.Keys(counts)) {
		n := counts[suite]
		fmt.Fprintf(out, "%s: %d passed, %d more apart from error texts, %d failed, %d not applicable\n", suite, n[passed], n[wording], n[failed], n[notApplicable])
	}
}
