package main

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/internal/base/textlines"
)

// An outcome is how a test ends.
type outcome string

const (
	passed  outcome = "passed"
	wording outcome = "wording" // The test passes apart from the text of an error message.
	failed  outcome = "failed"
	// notApplicable is a failure that differences.txt blames on what the test needs. The adapter never reports it.
	notApplicable outcome = "not applicable"
)

// A class is a line of classes.txt.
type class struct {
	suite, name string
	tests       int
}

// expectations are the contents of classes.txt and differences.txt.
type expectations struct {
	classes []class
	known   map[string]outcome // by the name of the test, which is CLASS#METHOD[NUMBER]
}

type result struct {
	outcome outcome
	detail  string
}

// results are indexed by the name of the test.
type results map[string]result

func classOf(test string) string {
	name, _, _ := strings.Cut(test, "#")
	return name
}

// readExpectations reads both lists, and keeps what concerns the classes that match only.
func readExpectations(dir fs.FS, only *regexp.Regexp) (expectations, error) {
	want := expectations{known: map[string]outcome{}}
	err := eachLine(dir, "classes.txt", func(line string) error {
		var c class
		if _, err := fmt.Sscan(line, &c.suite, &c.name, &c.tests); err != nil || c.tests < 1 {
			return errors.New("write a suite, a class and its number of tests")
		}
		want.classes = append(want.classes, c)
		return nil
	})
	if err != nil {
		return want, err
	}
	var current outcome
	err = eachLine(dir, "differences.txt", func(line string) error {
		test, indented := strings.CutPrefix(line, "\t")
		kind, reason, _ := strings.Cut(line, ":")
		switch {
		case !indented && (!slices.Contains([]outcome{wording, failed, notApplicable}, outcome(kind)) || strings.TrimSpace(reason) == ""):
			return errors.New(`write "failed:", "wording:" or "not applicable:" and a reason, or a tab and a test`)
		case !indented:
			current = outcome(kind)
		case current == "":
			return errors.New("the test has no reason; put it below one")
		case want.known[test] != "":
			return errors.New("the test is listed twice; remove one line")
		case !slices.ContainsFunc(want.classes, func(c class) bool { return c.name == classOf(test) }):
			return errors.New("the test's class is not in classes.txt; add the class or remove the test")
		case only.MatchString(classOf(test)):
			want.known[test] = current
		}
		return nil
	})
	want.classes = slices.DeleteFunc(want.classes, func(c class) bool { return !only.MatchString(c.name) })
	if err == nil && len(want.classes) == 0 {
		err = fmt.Errorf("no class in classes.txt matches %q", only)
	}
	return want, err
}

// eachLine calls read for each line of a file that is neither empty nor a comment.
func eachLine(dir fs.FS, name string, read func(line string) error) error {
	text, err := fs.ReadFile(dir, name)
	if err != nil {
		return fmt.Errorf("%w; run this command in compat/conformance", err)
	}
	for i, line := range textlines.Split(string(text)) {
		if line == "" || line[0] == '#' {
			continue
		}
		if err := read(line); err != nil {
			return fmt.Errorf("%s:%d: %w", name, i+1, err)
		}
	}
	return nil
}

// parseResults reads the output of Run.java. A cluster that has crashed or violated an invariant is an error, so that
// neither a rerun nor a line in differences.txt can hide it.
func parseResults(output string) (results, error) {
	got := results{}
	for line := range strings.Lines(output) {
		if why, broken := strings.CutPrefix(line, "broken\t"); broken {
			return nil, errors.New(strings.TrimSpace(why))
		}
		fields := strings.SplitN(strings.TrimRight(line, "\r\n"), "\t", 4)
		if len(fields) != 4 || !slices.Contains([]outcome{passed, wording, failed}, outcome(fields[0])) {
			return nil, fmt.Errorf("the adapter printed %q, which is not a result", line)
		}
		got[fields[1]] = result{outcome(fields[0]), fields[3]}
	}
	return got, nil
}
