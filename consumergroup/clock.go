package consumergroup

import "time"

// A clock keeps the time of a group. It is paused while a proposal is in flight, because no request is
// handled, and while the group coordinator is unreachable, because no request can arrive. So no timeout
// expires meanwhile. The clock may go back a little when the unreachability is noticed late. All
// deadlines are kept in the group's time.
type clock struct {
	behind  time.Duration // by how much it is behind the real time
	stopped time.Time     // when it was stopped, in real time
	reasons pauseReason
}

// A pauseReason is a bit that says why the clock is paused.
type pauseReason byte

const (
	proposing pauseReason = 1 << iota
	brokerUnreachable
)

func (c *clock) stop(why pauseReason, at time.Time) {
	if c.reasons == 0 || at.Before(c.stopped) {
		c.stopped = at
	}
	c.reasons |= why
}

func (c *clock) start(why pauseReason, now time.Time) {
	if c.reasons&why == 0 {
		return
	}
	c.reasons &^= why
	if c.reasons == 0 {
		c.behind += max(now.Sub(c.stopped), 0)
	}
}

// toGroupTime converts a real time to the group's time.
func (c *clock) toGroupTime(now time.Time) time.Time {
	if c.reasons != 0 {
		now = c.stopped
	}
	return now.Add(-c.behind)
}

// toRealTime returns the real time at which the group's time will be t, if the clock keeps running; zero if
// the clock is paused or t is zero.
func (c *clock) toRealTime(t time.Time) time.Time {
	if c.reasons != 0 || t.IsZero() {
		return time.Time{}
	}
	return t.Add(c.behind)
}
