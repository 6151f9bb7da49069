package brokertest

import "time"

// Eventually is Must for a condition of the test's own program: it calls holds until that returns true,
// 30 seconds at most, and otherwise ends the test. what completes the words "waited 30s for".
//
//	c.Eventually("three bills", func() bool { return billing.Count() == 3 })
//
// holds runs in the caller's goroutine, beside the program, so it must read under the program's locks.
func (c *C) Eventually(what string, holds func() bool) {
	c.tb.Helper()
	c.Within(patience, what, holds)
}

// Within is [C.Eventually] with a limit of the test's own.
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
