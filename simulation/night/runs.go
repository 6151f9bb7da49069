package main

import (
	"fmt"
	"iter"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/brokersim/brokersim/internal/base/textlines"
)

// A run is one seed of one test of package simulation.
type run struct {
	test string
	seed uint64
}

func (r run) String() string { return fmt.Sprintf("%s %d", r.test, r.seed) }

func (r run) command() string {
	return fmt.Sprintf("go run ./cmd/brokersim test ./simulation -run '^%s$' -seed %d -seeds 1", r.test, r.seed)
}

// tests are run in rotation. Three of them stand twice to make the count prime, so that no test gets only seeds with a
// common property, such as even ones.
var tests = []string{
	"TestSimulation", "TestGroups", "TestTransactions", "TestMoves", "TestConsumerGroups", "TestShareGroups", "TestSecurity", "TestRocketMQ",
	"TestSimulation", "TestGroups", "TestTransactions",
}

func runsInRotation(first, seeds uint64) iter.Seq[run] {
	return func(yield func(run) bool) {
		for seed := first; seed-first < seeds && yield(run{tests[seed%uint64(len(tests))], seed}); {
			seed++
		}
	}
}

// readRunList reads a file in which each line has a test and its seeds, and # begins a comment.
func readRunList(file string) (iter.Seq[run], error) {
	text, err := os.ReadFile(file)
	var runs []run
	for i, line := range textlines.Split(string(text)) {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		wrong := len(words) == 1 || !slices.Contains(tests, words[0])
		for _, word := range words[1:] {
			seed, err := strconv.ParseUint(word, 10, 64)
			runs, wrong = append(runs, run{words[0], seed}), wrong || err != nil
		}
		if wrong {
			return nil, fmt.Errorf("%s:%d: want a test and its seeds, as in \"TestGroups 7 94\"", file, i+1)
		}
	}
	return slices.Values(runs), err
}
