package broker

import "time"

// An alarm wakes the requests of a session when their time is over, or earlier. Those of a busy fetcher end long
// before that, so they leave its timer as it is, and only the one for which it rings too early sets it again.
type alarm struct {
	timer *time.Timer
	rings chan struct{} // one slot. To wait on a timer's own channel costs as much as to set it
	due   time.Time     // zero: it is not set
}

// by returns a channel that is ready no later than end. Whoever receives from it calls rang.
func (a *alarm) by(end time.Time) <-chan struct{} {
	switch {
	case a.timer == nil:
		rings := make(chan struct{}, 1)
		*a = alarm{time.AfterFunc(time.Until(end), func() { signal(rings) }), rings, end}
	case a.due.IsZero() || end.Before(a.due):
		a.timer.Reset(time.Until(end))
		a.due = end
	}
	return a.rings
}

// rang returns what time it is.
func (a *alarm) rang() time.Time {
	a.due = time.Time{}
	return time.Now()
}

func (a *alarm) stop() {
	if a.timer != nil {
		a.timer.Stop()
		a.due = time.Time{}
	}
}
