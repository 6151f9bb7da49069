package explore

import (
	"fmt"
	"time"
)

// minBusyCount is how many requests at one instant of virtual time indicate a loop that never waits.
const minBusyCount = 1000

// A requestCounter counts the requests that programs have sent since virtual time last moved.
type requestCounter struct {
	at     time.Time
	count  int
	newest Point
}

func (b *requestCounter) add(p Point) {
	if now := time.Now(); !now.Equal(b.at) {
		*b = requestCounter{at: now}
	}
	if p.Verb == sends || p.Verb == calls {
		b.count, b.newest = b.count+1, p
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
