package network

import (
	"sync"
	"time"
)

// Virtual time advances only while all goroutines are blocked. A client that retries immediately after each reset
// would freeze it, and the fault would never end. So once a link has dropped maxInstantDrops messages
// at the same instant, each further drop takes dropDelay.
const (
	maxInstantDrops = 100
	dropDelay       = time.Millisecond
)

// A dropThrottle counts the messages that a link has dropped back to back, with no time passing in between.
type dropThrottle struct {
	mu    sync.Mutex
	count int
	until time.Time // when the newest one ends
}

// next records a drop that begins now, and returns how long it has to take.
func (d *dropThrottle) next(now time.Time) (delay time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if now.After(d.until) {
		d.count = 0
	}
	if d.count++; d.count > maxInstantDrops {
		delay = dropDelay
	}
	d.until = now.Add(delay)
	return delay
}
