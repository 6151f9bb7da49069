// Package exact makes a testing/synctest bubble a function of a seed. It is the client of the runtime overlay that
// `brokersim test` builds with (package overlay), and does nothing in a test binary that was built without it.
//
// Begin seeds one bubble. A Test derives the seeds of all bubbles of a test, and replays the test if it fails.
package exact

import (
	"fmt"
	"testing"
)

// hooks are the methods that the overlay adds to testing.T. A type assertion finds them, so this package needs no
// build tag.
type hooks interface {
	ExactBubble(seed uint64) (counters func() (steps, disturbances, digest uint64))
	ExactLabel(label string)
}

// Enabled reports whether the test binary was built with the overlay.
func Enabled() bool {
	_, ok := any((*testing.T)(nil)).(hooks)
	return ok
}

// A Report summarizes how the goroutines of a bubble were scheduled.
type Report struct {
	Steps        uint64 // how often the seed chose the next goroutine
	Disturbances uint64 // how often something outside the bubble woke one of its goroutines
	Digest       uint64 // a hash of all steps
}

// Begin makes the seed decide the order of the goroutines in the caller's bubble, and all random numbers that they
// get from the standard library. Call it first in the bubble, and call report after the bubble has ended. A second
// call in the same bubble starts again with the new seed and an empty report.
//
// Without the overlay, Begin does nothing and the report is zero.
func Begin(t *testing.T, seed uint64) (report func() Report) {
	h, ok := any(t).(hooks)
	if !ok {
		return func() Report { return Report{} }
	}
	counters := h.ExactBubble(seed)
	return func() (r Report) {
		r.Steps, r.Disturbances, r.Digest = counters()
		return r
	}
}

// Label adds a short text to the header of each goroutine of the caller's bubble in stack traces. A panic in any
// goroutine ends the process, so this is the only way for such a failure to name its seed. Call it after Begin.
func Label(t *testing.T, label string) {
	if h, ok := any(t).(hooks); ok {
		h.ExactLabel(label)
	}
}

// Compare returns a sentence that says whether the second run of a seed repeated the first, and if not, why.
func Compare(first, second Report) string {
	const outside = "something outside the bubble, such as a socket or a channel that was made outside, woke a goroutine"
	disturbed := first.Disturbances > 0 || second.Disturbances > 0
	same := first.Steps == second.Steps && first.Digest == second.Digest
	switch {
	case first == Report{} && second == Report{}:
		return `the replay was not exact: the seed decides the order of goroutines only under "brokersim test"`
	case same && !disturbed:
		return fmt.Sprintf("the replay was exact: both runs took the same %d steps", first.Steps)
	case same:
		return fmt.Sprintf("the replay took the same %d steps, but the next one may not: %s", first.Steps, outside)
	case disturbed:
		return "the replay was not exact: " + outside
	}
	return fmt.Sprintf("the replay was not exact (%d steps, then %d): the test %s", first.Steps, second.Steps, dependsOnMore)
}

const dependsOnMore = "depends on something other than its seed, such as a global variable, a file or the address of a value; " +
	"see docs/exact-replay.md"
