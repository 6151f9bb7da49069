// Package clock has helpers for waiting. It provides no fake clock: the whole project uses package time directly, and
// tests that need virtual time run in a testing/synctest bubble.
package clock

import (
	"context"
	"time"
)

// Sleep waits for d. If ctx ends first, it returns the cause.
func Sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 { // avoids a timer that fires at once, which can trip up the race detector; see .ci/race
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

// UntilNextTick returns how long a periodic task should wait for its next tick. The result is the period, shortened by up to
// an eighth so that within eight ticks they align with multiples of the period. The nodes of an idle cluster then wake
// up together, which saves CPU time (see BenchmarkIdleCluster in bench).
func UntilNextTick(period time.Duration, now time.Time) time.Duration {
	return period - min(time.Duration(now.UnixNano())%max(period, 1), period/8)
}
