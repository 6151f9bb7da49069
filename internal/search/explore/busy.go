package explore

import (
	"fmt"
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/base/clock"
)

// minBusyCount is how many requests at one instant of virtual time indicate a loop that never waits.
const minBusyCount = 1000

// The first and the longest delay that a run adds to such a loop. Each delay is twice the previous one.
const (
	minBusyDelay = 10 * time.Millisecond
	maxBusyDelay = time.Second
)

// A requestCounter counts the requests that programs have sent since virtual time last moved.
type requestCounter struct {
	at     time.Time
	count  int
	newest Point
	delay  time.Duration // of the newest loop
}

// add counts a point. If it is a request of a loop that never waits, add returns a delay for it.
func (b *requestCounter) add(p Point) time.Duration {
	if now := time.Now(); !now.Equal(b.at) {
		*b = requestCounter{at: now, delay: b.delay}
	}
	if p.Verb != sends && p.Verb != calls {
		return 0
	}
	b.count, b.newest = b.count+1, p
	if b.count < minBusyCount {
		return 0
	}
	if b.count == minBusyCount {
		b.delay = min(max(2*b.delay, minBusyDelay), maxBusyDelay)
	}
	return b.delay
}

// delayLoop lets virtual time pass in a run that has had a fault. A correct program may retry without a backoff, as sarama's
// group consumer does. Its requests take no time here, so the fault would never end.
func (r *Run) delayLoop(p Point, delay time.Duration) {
	r.mu.Lock()
	hadFault := slices.ContainsFunc(r.outcome.Faults, func(f FaultResult) bool { return f.Injected })
	r.mu.Unlock()
	if hadFault {
		r.Hintf("a request of %s was delayed, because the programs had sent %d requests without waiting", p.Actor, minBusyCount)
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
