// Package clock waits for a time without outliving its owner. There is no clock here that a test could turn: the
// whole project uses package time, and tests that need another time run in a bubble of testing/synctest.
package clock

import (
	"context"
	"time"
)

// Sleep waits for d. If ctx ends first, it returns the cause.
func Sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 { // a timer that is due at once would be one more for the race detector to stumble over; see .ci/race
		return context.Cause(ctx)
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// InStep returns how long to wait for the next turn of something periodic: the period, or up to an eighth
// less, so that within eight turns they fall on its multiples. Then the nodes of an idle cluster wake their
// process together, which takes a seventh off its share of a core (BenchmarkIdleCluster in bench).
func InStep(period time.Duration, now time.Time) time.Duration {
	return period - min(time.Duration(now.UnixNano())%max(period, 1), period/8)
}
