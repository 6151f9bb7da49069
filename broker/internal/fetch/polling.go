package fetch

import (
	"sync"
	"time"
)

const (
	// maxImmediateFetches is how many fetches in a row may return at once, while no time passes between them.
	maxImmediateFetches = 100
	// pollingWait is how long each further one waits for records.
	pollingWait = 100 * time.Millisecond
)

// A pollingDetector notices consumers that fetch in a loop and never wait, neither in the request nor between requests.
// Virtual time would stand still for ever. kafka-go does so with a MaxWait of exactly one second. In real time, the
// clock moves between a response and the next request.
type pollingDetector struct {
	mu        sync.Mutex
	responded time.Time // to the newest fetch that did not ask to wait
	inARow    int
}

// begin counts a fetch that does not ask to wait, and reports whether it must wait nevertheless.
func (d *pollingDetector) begin() (mustWait bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !time.Now().Equal(d.responded) {
		d.inARow = 0
	}
	d.inARow++
	return d.inARow > maxImmediateFetches
}

// end notes that the response to such a fetch is ready.
func (d *pollingDetector) end() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.responded = time.Now()
}
