package peers

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

var rounds = flag.Int("rounds", 0, "run all benchmarks this many times, and print the number of each run")

func TestMain(m *testing.M) {
	runNode() // does not return in a child process that is a node
	for _, c := range []system{
		brokersimSystem(1, "memory"), brokersimSystem(3, "memory"), brokersimSystem(3, "disk"), kfakeInMemory(), kfakeOnDisk(), nats("memory"), nats("disk"), kafka(), nothing(),
		nothingViaChannels(), nothingViaFetch(), nothingWithChecksums(), nothingOnDisk(),
	} {
		fmt.Printf("promise: %s: %s\n", c.name, c.guarantee) // bench/report copies these lines into RESULTS.md
	}
	flag.Parse()
	code := m.Run
	if *rounds > 0 {
		code = func() int { return inRounds(m) }
	}
	failed := code()
	for _, end := range slices.Backward(cleanups) {
		end()
	}
	os.Exit(failed)
}

// inRounds runs everything once, then everything again, and so on. Systems that take long to
// start, as Apache Kafka does, are started once.
func inRounds(m *testing.M) (failed int) {
	for round := range *rounds {
		fmt.Printf("run: %d\n", round+1)
		if load, err := os.ReadFile("/proc/loadavg"); err == nil {
			fmt.Printf("load: %s\n", strings.Fields(string(load))[0])
		}
		failed = max(failed, m.Run())
	}
	return failed
}

// cleanups are called in reverse order after all benchmarks have finished.
var cleanups []func()

func atEnd(f func()) { cleanups = append(cleanups, f) }
