package wire

import (
	"time"

	"github.com/brokersim/brokersim/internal/clock"
)

// muted reports whether the newest reply has left something to wait out (Reply.Mute).
func (c *Conn) muted() bool { return !c.mutedUntil.IsZero() }

// awaitUnmuted waits until the next request may begin, or the client has gone. Meanwhile two more
// frames are read at most; the rest stays in the network.
func (c *Conn) awaitUnmuted() {
	if c.muted() {
		clock.Sleep(c.ctx, time.Until(c.mutedUntil))
		c.mutedUntil = time.Time{}
	}
}

// turnedAway holds a connection that ServerConfig.TurnAway refuses, and closes it unread.
func (c *Conn) turnedAway() bool {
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
