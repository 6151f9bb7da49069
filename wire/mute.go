package wire

import (
	"time"

	"github.com/brokersim/brokersim/internal/base/clock"
)

// muted reports whether the latest reply has throttled the connection (Reply.Mute).
func (c *Conn) muted() bool { return !c.mutedUntil.IsZero() }

// awaitUnmuted waits until the throttle time is over or the client has disconnected. At most two more frames are
// read in the meantime; the rest stays in the network.
func (c *Conn) awaitUnmuted() {
	if c.muted() {
		clock.Sleep(c.ctx, time.Until(c.mutedUntil))
		c.mutedUntil = time.Time{}
	}
}

// rejectIfThrottled asks ServerConfig.TurnAway about a new connection. If the result is a delay, it waits that
// long, closes the connection without reading from it, and returns true.
func (c *Conn) rejectIfThrottled() bool {
	if c.server.cfg.TurnAway == nil {
		return false
	}
	hold := c.server.cfg.TurnAway(c)
	if hold > 0 {
		clock.Sleep(c.life, hold)
		c.Close()
	}
	return hold > 0
}
