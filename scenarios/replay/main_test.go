package replay

import (
	"crypto/sha256"
	"fmt"
	"hash"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/internal/search/exact"
)

func TestMain(m *testing.M) { testmain.Run(m) }

func needOverlay(t *testing.T) {
	t.Helper()
	if !exact.Enabled() {
		t.Skip(`it needs the overlay: run it with "brokersim test"`)
	}
}

// childVariable tells a test that it runs in a child process, and what to do there.
const childVariable = "BROKERSIM_TEST_CHILD"

func childTask() string { return os.Getenv(childVariable) }

// runChild runs the calling test's top-level function in a child process, and returns its output. A setting is a flag
// or an environment variable.
func runChild(t *testing.T, task string, settings ...string) string {
	test, _, _ := strings.Cut(t.Name(), "/")
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+test+"$", "-test.outputdir="+t.TempDir())
	child.Env = append(os.Environ(), childVariable+"="+task, "BROKERSIM_SEED=", "TMPDIR="+t.TempDir())
	for _, s := range settings {
		if strings.HasPrefix(s, "-") {
			child.Args = append(child.Args, s)
		} else {
			child.Env = append(child.Env, s)
		}
	}
	output, _ := child.CombinedOutput()
	return string(output)
}

// surroundings are settings that must not change a run.
var surroundings = [][]string{
	{"GOMAXPROCS=1"},
	{"GOMAXPROCS=2", "-test.artifacts"},
	{"GOMAXPROCS=8", "-test.v"},
	{"GOMAXPROCS=3", "GODEBUG=cpu.aes=off"}, // another hash function for maps, as on another processor
	{"GOMAXPROCS=4", "GOMEMLIMIT=40MiB"},
}

// A trace hashes what several goroutines write.
type trace struct {
	mu   sync.Mutex
	hash hash.Hash
}

func newTrace() *trace { return &trace{hash: sha256.New()} }

func (t *trace) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.hash.Write(p)
}

// print prints a line that tracesIn finds.
func (t *trace) print() {
	t.mu.Lock()
	defer t.mu.Unlock()
	fmt.Printf("trace %.8x\n", t.hash.Sum(nil))
}

// tracesIn returns the traces that a child has printed, sorted.
func tracesIn(output string) []string {
	return slices.Sorted(slices.Values(regexp.MustCompile(`(?m)^trace \w+$`).FindAllString(output, -1)))
}
