package exact

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

const seedVariable = "BROKERSIM_SEED"

// EnvSeed returns the seed that the environment variable BROKERSIM_SEED sets, or else the fallback.
func EnvSeed(fallback uint64) (uint64, error) {
	text := strings.TrimSpace(os.Getenv(seedVariable))
	if text == "" {
		return fallback, nil
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%s is %.40q; set it to a whole number, such as 23", seedVariable, text)
	}
	return seed, nil
}

// A Test is one run of a test function, which may create several bubbles. Their seeds depend only on the test's seed,
// its name and their order, so the test behaves the same alone as among others.
type Test struct {
	t     *testing.T
	seed  uint64
	began time.Time

	mu      sync.Mutex
	bubbles []func() Report
	failed  bool
}

// processSeed is the seed of each test's first run in this process. With go test -count, each further run takes the
// next number. A test and its subtests therefore share one seed, which repeats them together.
var processSeed = 1 + rand.Uint64N(999_999_999)

var tests = struct {
	sync.Mutex
	running map[string]*Test
	runs    map[string]uint64 // how often a test of that name has started
}{running: map[string]*Test{}, runs: map[string]uint64{}}

// For returns the Test of t, and must be called outside a bubble. If t fails, its cleanup logs the command that
// repeats it, runs that command once, and logs whether the replay was exact.
func For(t *testing.T) *Test {
	t.Helper()
	tests.Lock()
	defer tests.Unlock()
	name := t.Name()
	if test := tests.running[name]; test != nil {
		return test
	}
	seed, err := EnvSeed(processSeed + tests.runs[name])
	if err != nil {
		t.Fatal(err)
	}
	test := &Test{t: t, seed: seed, began: time.Now()}
	tests.running[name] = test
	tests.runs[name]++
	t.Cleanup(func() {
		tests.Lock()
		delete(tests.running, name)
		tests.Unlock()
		test.finish()
	})
	return test
}

// Begin gives the test's next bubble its seed. t is the bubble's own testing.T.
func (test *Test) Begin(t *testing.T) {
	test.mu.Lock()
	defer test.mu.Unlock()
	test.bubbles = append(test.bubbles, Begin(t, hash(test.seed, test.t.Name(), len(test.bubbles))))
	Label(t, test.seedSetting())
}

// Fail notes that the test has failed. While a test panics, its cleanup cannot learn that from package testing.
func (test *Test) Fail() {
	test.mu.Lock()
	defer test.mu.Unlock()
	test.failed = true
}

func (test *Test) seedSetting() string { return fmt.Sprintf("%s=%d", seedVariable, test.seed) }

// An outcome is what two runs of a test must have in common.
type outcome struct {
	Report // of all bubbles together
	Failed bool
}

func (test *Test) outcome() outcome {
	test.mu.Lock()
	defer test.mu.Unlock()
	o := outcome{Failed: test.failed || test.t.Failed()}
	for _, report := range test.bubbles {
		r := report()
		o.Report = Report{o.Steps + r.Steps, o.Disturbances + r.Disturbances, hash(o.Digest, r.Digest)}
	}
	return o
}

func hash(values ...any) uint64 {
	h := fnv.New64a()
	fmt.Fprintln(h, values...)
	return h.Sum64()
}
