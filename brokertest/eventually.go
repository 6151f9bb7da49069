package brokertest

import "time"

// Eventually is like [C.Must] for a condition on the program under test. It polls holds until that returns true,
// and fails the test after 30 seconds. The argument what completes the message "waited 30s for".
//
//	c.Eventually("three bills", func() bool { return billing.Count() == 3 })
//
// holds runs in the caller's goroutine, concurrently with the program, so it must take the program's locks.
func (c *C) Eventually(what string, holds func() bool) {
	c.tb.Helper()
	c.Within(c.waitTimeout, what, holds)
}

// Within is [C.Eventually] with a custom timeout.
func (c *C) Within(limit time.Duration, what string, holds func() bool) {
	c.tb.Helper()
	const pause = 5 * time.Millisecond
	for deadline := time.Now().Add(limit); !holds(); {
		left := time.Until(deadline)
		if left <= 0 {
			c.tb.Fatalf("waited %v for %s", limit, what)
			return
		}
		time.Sleep(min(pause, left))
	}
}
