package brokertest

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

// A watcher explains a test that is still running shortly before go test gives up on it. It does not fail
// the test, which may yet end in time. Its timer runs outside of any bubble and must not touch the
// channels of one, and the cluster may be what hangs: so it reads only journals and stacks.
type watcher struct {
	test            string
	began, deadline time.Time

	mu        sync.Mutex
	goroutine int // the test's
	journals  []*journal
}

// watchers holds the watcher of each running test by its name, which is all that a test has in common
// with its double in a bubble.
var watchers sync.Map

// notice is how long before the deadline a watcher speaks, if the test has that much time to spare.
const notice = 5 * time.Second

// watch gives the test a watcher, unless it has one or has no deadline. It must be called outside of a
// bubble, and so must stop.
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
	timer := time.AfterFunc(left-min(notice, left/3), func() {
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

// tellWatcher tells the test's watcher, if any, that the test goes on in this goroutine, with these clusters.
func tellWatcher(tb TB, journals ...*journal) {
	if found, ok := watchers.Load(tb.Name()); ok {
		w := found.(*watcher)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.goroutine, w.journals = ownGoroutine(), append(w.journals, journals...)
	}
}

// explain writes first what is at hand, because the stacks can take longer than is left.
func (w *watcher) explain(to io.Writer) {
	w.mu.Lock()
	h := hang{test: w.goroutine, journals: slices.Clone(w.journals)}
	w.mu.Unlock()

	var b strings.Builder
	fmt.Fprintf(&b, "--- HANGS: %s has run for %v, and go test gives up in %v\n",
		w.test, time.Since(w.began).Round(time.Millisecond), time.Until(w.deadline).Round(time.Millisecond))
	for _, j := range h.journals {
		fmt.Fprintf(&b, "state: %s\n%s", j.state(), j.story())
	}
	fmt.Fprint(to, &b)

	b.Reset()
	h.looks = looksFor(time.Until(w.deadline) / 4)
	fmt.Fprintf(&b, "%s is at:%s\n", w.test, h.looks[0][h.test].where())
	for _, cause := range h.causes() {
		fmt.Fprintf(&b, "likely cause: %s\n", cause)
	}
	fmt.Fprint(to, &b)
}
