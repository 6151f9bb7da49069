package brokertest

import (
	"testing"
	"testing/synctest"
	"time"
)

// Virtual runs f in a bubble of virtual time, where a sleep takes only as long as the cluster needs
// for its heartbeats and fetches meanwhile. An idle virtual hour of three brokers and three nodes takes
// about a second of processor time with GOMAXPROCS=1; see [docs/performance.md].
//
// A goroutine that is left at the end fails the test. After the test's clean-up a minute of virtual time
// passes, in which the goroutines of clients that do not wait for them can end.
//
// [docs/performance.md]: https://github.com/brokersim/brokersim/blob/main/docs/performance.md
func Virtual(t *testing.T, f func(t *testing.T)) {
	t.Helper()
	defer watch(t)() // a bubble has neither the deadline nor the real time
	synctest.Test(t, func(t *testing.T) {
		tellWatcher(t)
		t.Cleanup(func() { time.Sleep(time.Minute) }) // the first clean-up to be registered is the last to run
		f(t)
	})
}

// inBubble reports whether the caller runs in virtual time. The only way to find
// out is to do what is only allowed there.
func inBubble() (yes bool) {
	defer func() {
		if recover() != nil {
			yes = false
		}
	}()
	synctest.Wait()
	return true
}
