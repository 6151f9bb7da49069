package broker

import (
	"sync"
	"time"
)

// A lease is the time in which a broker cannot have been fenced for silence, so that it may answer for its
// groups by itself. It lasts a session from the newest heartbeat that was answered.
type lease struct {
	session time.Duration

	mu     sync.Mutex
	until  time.Time
	fenced bool // by the newest answer
}

// answered notes the answer to a heartbeat.
func (l *lease) answered(sent time.Time, fenced bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.fenced = fenced; !fenced && sent.Add(l.session).After(l.until) { // it may have waited through a vacancy
		l.until = sent.Add(l.session)
	}
}

// vacant notes that the nodes were asked between began and now, and none was active. Whichever becomes active
// gives every broker a full session, so the lease goes on. But one that has run out stays so: the broker may
// have been fenced before the vacancy.
func (l *lease) vacant(began, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.fenced && now.Before(l.until) {
		l.until = began.Add(l.session)
	}
}

// end returns when the lease runs out, or when it did.
func (l *lease) end() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.until
}
