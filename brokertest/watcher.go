package brokertest

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokersim/brokersim/internal/search/exact"
)

// A watcher prints a diagnosis if a test is still running shortly before go test times out. It does not fail the
// test, which may still finish in time. It reads only journals and stacks, because the cluster itself may hang, and
// because its timer runs outside any bubble and must not use a bubble's channels.
type watcher struct {
	test            string
	began, deadline time.Time

	mu        sync.Mutex
	goroutine int // id of the test's goroutine
	journals  []*journal
}

// watchers maps the name of each running test to its watcher. The name is the key because synctest.Test creates a
// second testing.T with the same name.
var watchers sync.Map

// reportLeadTime is how long before the deadline a watcher prints its report. Tests with little time left get a
// shorter one.
const reportLeadTime = 5 * time.Second

// watch starts a watcher for the test, unless it already has one or has no deadline. Both watch and stop must be
// called outside a bubble.
func watch(tb TB) (stop func()) {
	w := &watcher{test: tb.Name(), began: time.Now(), goroutine: ownGoroutine()}
	if t, ok := tb.(interface{ Deadline() (time.Time, bool) }); ok {
		w.deadline, _ = t.Deadline()
	}
	if w.deadline.IsZero() {
		return func() {}
	}
	if _, has := watchers.LoadOrStore(w.test, w); has {
		return func() {}
	}
	left, done := time.Until(w.deadline), make(chan struct{})
	timer := time.AfterFunc(left-min(reportLeadTime, left/3), func() {
		defer close(done)
		w.explain(os.Stderr) // the test's log is lost when go test panics
	})
	return func() {
		watchers.Delete(w.test)
		if !timer.Stop() {
			<-done
		}
	}
}

// registerWithWatcher records the calling goroutine and these journals in the test's watcher, if it has one.
func registerWithWatcher(tb TB, journals ...*journal) {
	if found, ok := watchers.Load(tb.Name()); ok {
		w := found.(*watcher)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.goroutine, w.journals = ownGoroutine(), append(w.journals, journals...)
	}
}

// explain writes the diagnosis. It writes the journals first, because collecting stacks can take longer than the
// remaining time.
func (w *watcher) explain(to io.Writer) {
	w.mu.Lock()
	h := hang{test: w.goroutine, journals: slices.Clone(w.journals)}
	w.mu.Unlock()

	var b strings.Builder
	fmt.Fprintf(&b, "--- HANGS: %s has run for %v, and go test times out in %v\n",
		w.test, time.Since(w.began).Round(time.Millisecond), time.Until(w.deadline).Round(time.Millisecond))
	if line := exact.HowToRepeat(w.test); line != "" {
		fmt.Fprintln(&b, line)
	}
	for _, j := range h.journals {
		fmt.Fprintf(&b, "state: %s\n%s", j.state(), j.recentEvents())
	}
	fmt.Fprint(to, &b)

	b.Reset()
	h.dumps = sampleStacks(time.Until(w.deadline) / 4)
	fmt.Fprintf(&b, "%s is at:%s\n", w.test, h.dumps[0][h.test].where())
	for _, cause := range h.causes() {
		fmt.Fprintf(&b, "likely cause: %s\n", cause)
	}
	fmt.Fprint(to, &b)
}
