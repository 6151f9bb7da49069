package brokertest

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/brokersim/brokersim/internal/search/exact"
)

// Virtual runs f in a testing/synctest bubble, where time is virtual. A sleep takes only the CPU time that the
// cluster needs for its heartbeats and fetches in that period; see [docs/performance.md].
//
// A goroutine that is left at the end fails the test. After the test's cleanup a minute of virtual time passes, so
// that goroutines can exit even if their client's Close does not wait for them.
//
// Under "brokersim test", a seed decides the order of the goroutines and their random numbers. A failed test prints the
// command that repeats it with BROKERSIM_SEED. It also runs once more in a new process, to check that this replay is
// exact; see [docs/exact-replay.md].
//
// [docs/performance.md]: https://github.com/brokersim/brokersim/blob/main/docs/performance.md
// [docs/exact-replay.md]: https://github.com/brokersim/brokersim/blob/main/docs/exact-replay.md
func Virtual(t *testing.T, f func(t *testing.T)) {
	t.Helper()
	test, returned := exact.For(t), false
	defer func() {
		if !returned { // synctest.Test panics if goroutines are left or in a deadlock
			test.Fail()
		}
	}()
	defer watch(t)() // outside the bubble, because the test's deadline and real time are unavailable inside
	synctest.Test(t, func(t *testing.T) {
		test.Begin(t)
		registerWithWatcher(t)
		t.Cleanup(func() { time.Sleep(time.Minute) }) // the first clean-up to be registered is the last to run
		f(t)
	})
	returned = true
}

// inBubble reports whether the caller runs in virtual time. There is no API for this, so it calls synctest.Wait,
// which panics outside a bubble.
func inBubble() (yes bool) {
	defer func() {
		if recover() != nil {
			yes = false
		}
	}()
	synctest.Wait()
	return true
}

// settle waits until the other goroutines of the bubble are blocked. Unlike synctest.Wait, it does not panic if one of
// them is in Wait already.
func settle() { inBubble() }
