package explore

import (
	"cmp"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/internal/base/clock"
)

// minBusyCount is how many requests at one instant of virtual time indicate a loop that never waits.
const minBusyCount = 1000

const (
	minBusyDelay = 10 * time.Millisecond // it doubles while the loop goes on
	maxBusyDelay = time.Second

	// busyRecovery is how long after the end of a fault a program may still retry without waiting.
	busyRecovery = time.Minute
)

// A requestCounter counts the requests that programs have sent since virtual time last moved.
type requestCounter struct {
	at     time.Time
	count  int
	newest Point

	delay   time.Duration // the newest one
	resumes time.Time     // when that delay ends
}

// add counts a point. If it is a request of a loop that never waits, add returns a delay for it.
func (b *requestCounter) add(p Point, now time.Time) time.Duration {
	if !now.Equal(b.at) {
		b.at, b.count = now, 0
	}
	if p.Verb != sends && p.Verb != calls {
		return 0
	}
	b.count, b.newest = b.count+1, p
	if b.count < minBusyCount {
		return 0
	}
	if b.count == minBusyCount {
		if now.After(b.resumes) {
			b.delay = 0
		}
		b.delay = min(max(2*b.delay, minBusyDelay), maxBusyDelay)
		b.resumes = now.Add(b.delay)
	}
	return b.delay
}

// excusesLoop reports whether a fault is in force at this time of the run, or has ended shortly before.
func excusesLoop(faults []Fault, results []FaultResult, now time.Duration) bool {
	for i, result := range results {
		if result.Injected && now < result.At+faults[i].For+busyRecovery {
			return true
		}
	}
	return false
}

// delayLoop lets virtual time pass during a fault. A correct program may retry without a backoff, as sarama's group consumer
// does. Its requests take no time here, so the fault would never end.
func (r *Run) delayLoop(p Point, delay time.Duration) {
	r.mu.Lock()
	excused := excusesLoop(r.schedule.Faults, r.outcome.Faults, time.Since(r.began))
	text := fmt.Sprintf("%s has sent requests without waiting, so the search has delayed them; if those are retries, add a backoff", p.Actor)
	if excused {
		r.outcome.Delayed = cmp.Or(r.outcome.Delayed, text)
	}
	r.mu.Unlock()
	if excused {
		r.Hintf("%s", text)
		_ = clock.Sleep(r.life, delay)
	}
}

// BusyLoop describes a loop of requests that keeps virtual time from passing, or returns "" if there is none. It may be called
// from outside the run's bubble.
func (r *Run) BusyLoop() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.busy.count < minBusyCount {
		return ""
	}
	return fmt.Sprintf("virtual time stands still, because a loop never waits: %q is the newest of %d requests at one instant. "+
		"Let the loop sleep between its requests", r.busy.newest, r.busy.count)
}
