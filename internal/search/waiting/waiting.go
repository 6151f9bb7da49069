// Package waiting decides how long the helpers of a test wait, such as brokertest's Must and franz.Write. In an ordinary
// test that is a fixed time. A fault search injects faults that last longer, so it extends the wait through the test's context.
package waiting

import (
	"context"
	"fmt"
	"time"
)

const (
	// Timeout is how long a helper waits in an ordinary test.
	Timeout = 30 * time.Second
	// TimeoutAfterFaults is how long it waits in a search, after the last fault. It is longer than the usual session,
	// rebalance and transaction timeouts.
	TimeoutAfterFaults = 2 * time.Minute
)

type key struct{}

// WithFaults returns the context for a test of a search. lastFault returns when the newest fault ended, or the current time
// while one is in force.
func WithFaults(test context.Context, lastFault func() time.Time) context.Context {
	return context.WithValue(test, key{}, lastFault)
}

// InSearch reports whether ctx is derived from WithFaults.
func InSearch(ctx context.Context) bool { return ctx.Value(key{}) != nil }

// Context returns a context that ends with parent, or when a helper of that test should stop waiting.
func Context(parent, test context.Context) (context.Context, context.CancelFunc) {
	lastFault, inSearch := test.Value(key{}).(func() time.Time)
	if !inSearch {
		return context.WithTimeoutCause(parent, Timeout, timeoutError(fmt.Sprint("timed out after ", Timeout)))
	}
	ctx, cancel := context.WithCancelCause(parent)
	go func() {
		for left := TimeoutAfterFaults; left > 0; left = TimeoutAfterFaults - time.Since(lastFault()) {
			select {
			case <-ctx.Done():
				return
			case <-time.After(left):
			}
		}
		cancel(timeoutError(fmt.Sprintf("timed out after %v without a fault", TimeoutAfterFaults)))
	}()
	return ctx, func() { cancel(nil) }
}

// A timeoutError is context.DeadlineExceeded with a better text.
type timeoutError string

func (e timeoutError) Error() string { return string(e) }
func (e timeoutError) Unwrap() error { return context.DeadlineExceeded }
