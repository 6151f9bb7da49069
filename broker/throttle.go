package broker

import (
	"math"
	"sync"
	"time"

	"github.com/brokersim/brokersim/quota"
)

// throttleRecheck is the longest that a throttled replica waits before it checks the throttle again, since the rate
// may have been raised.
const throttleRecheck = 250 * time.Millisecond

// A throttle implements replication.Throttle. A broker has one for its leaders and one for its followers.
type throttle struct {
	rate func() int64 // the currently configured bytes per second

	mu     sync.Mutex
	bucket quota.Bucket
}

func (t *throttle) On() bool { return t.rate() < math.MaxInt64 }

func (t *throttle) Allow(n int, now time.Time) (allowed int, wait time.Duration) {
	if wait := t.take(0, now); wait > 0 {
		return 0, min(wait, throttleRecheck)
	}
	return t.limit().AtOnce(n), 0
}

func (t *throttle) Count(n int, now time.Time) { t.take(n, now) }

func (t *throttle) take(n int, now time.Time) time.Duration {
	limit := t.limit()
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.bucket.Take(limit, float64(n), now)
}

func (t *throttle) limit() quota.Limit {
	return quota.Limit{Rate: float64(t.rate()), Burst: time.Second}
}
