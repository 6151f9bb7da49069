package brokertest

import (
	"context"
	"time"

	"github.com/brokersim/brokersim/internal/search/waiting"
)

// Eventually is like [C.Must] for a condition on the program under test. It polls holds until that returns true,
// and fails the test after 30 seconds. The argument what completes the message "waited 30s for".
//
//	c.Eventually("three bills", func() bool { return billing.Count() == 3 })
//
// holds runs in the caller's goroutine, concurrently with the program, so it must take the program's locks.
func (c *C) Eventually(what string, holds func() bool) {
	c.tb.Helper()
	if !waiting.InSearch(c.tb.Context()) {
		c.Within(waiting.Timeout, what, holds)
		return
	}
	ctx, cancel := waiting.Context(context.Background(), c.tb.Context())
	defer cancel()
	for began := time.Now(); !holds(); time.Sleep(pollPause) {
		if ctx.Err() != nil {
			c.tb.Fatalf("waited %v for %s", time.Since(began).Round(time.Second), what)
			return
		}
	}
}

// pollPause is the time between two calls of a condition on the program.
const pollPause = 5 * time.Millisecond

// Within is [C.Eventually] with a custom timeout.
func (c *C) Within(limit time.Duration, what string, holds func() bool) {
	c.tb.Helper()
	for deadline := time.Now().Add(limit); !holds(); {
		left := time.Until(deadline)
		if left <= 0 {
			c.tb.Fatalf("waited %v for %s", limit, what)
			return
		}
		time.Sleep(min(pollPause, left))
	}
}
