package fetch

import (
	"time"

	"github.com/brokersim/brokersim/broker/internal/worker"
)

// A wakeTimer wakes the requests of a session at their deadline, or earlier. The requests of a busy fetcher finish
// long before their deadline, so they do not reset the timer. Only a request for which it fires too early resets it.
type wakeTimer struct {
	timer *time.Timer
	fired chan struct{} // capacity 1; used because waiting on a timer's own channel costs as much as resetting the timer
	due   time.Time     // when the timer fires; zero if it is not set
}

// fireBy returns a channel that is ready no later than end. After receiving from it, the caller must call markFired.
func (t *wakeTimer) fireBy(end time.Time) <-chan struct{} {
	switch {
	case t.timer == nil:
		fired := make(chan struct{}, 1)
		*t = wakeTimer{time.AfterFunc(time.Until(end), func() { worker.Signal(fired) }), fired, end}
	case t.due.IsZero() || end.Before(t.due):
		t.timer.Reset(time.Until(end))
		t.due = end
	}
	return t.fired
}

// markFired records that the timer has fired, and returns the current time.
func (t *wakeTimer) markFired() time.Time {
	t.due = time.Time{}
	return time.Now()
}

func (t *wakeTimer) stop() {
	if t.timer != nil {
		t.timer.Stop()
		t.due = time.Time{}
	}
}
