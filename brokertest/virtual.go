package brokertest

import (
	"testing"
	"testing/synctest"
	"time"
)

// Virtual runs f in a testing/synctest bubble, where time is virtual. A sleep takes only the CPU time that the
// cluster needs for its heartbeats and fetches in that period; see [docs/performance.md].
//
// A goroutine that is left at the end fails the test. After the test's cleanup a minute of virtual time passes, so
// that goroutines can exit even if their client's Close does not wait for them.
//
// [docs/performance.md]: https://github.com/brokersim/brokersim/blob/main/docs/performance.md
func Virtual(t *testing.T, f func(t *testing.T)) {
	t.Helper()
	defer watch(t)() // outside the bubble, because the test's deadline and real time are unavailable inside
	synctest.Test(t, func(t *testing.T) {
		registerWithWatcher(t)
		t.Cleanup(func() { time.Sleep(time.Minute) }) // the first clean-up to be registered is the last to run
		f(t)
	})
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
