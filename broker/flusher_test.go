package broker

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// What was written longer than flush.ms ago survives a power loss.
func TestFlushInterval(t *testing.T) {
	inBubble(t, 1, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		c.createTopic("flushed", 1, 1, "flush.ms", "100")
		b := c.brokers[1].broker
		c.write(b, "flushed", 0, "one")
		time.Sleep(200 * time.Millisecond)
		c.write(b, "flushed", 0, "two")
		time.Sleep(200 * time.Millisecond)
		c.powerOff(c.brokers[1])
		time.Sleep(5 * time.Second)
		c.start(1)
		c.awaitUnfenced()
		c.eventually("it leads again", func() bool { return c.leader("flushed", 0) != nil })
		require.Equal(t, int64(2), c.replica(c.brokers[1].broker, "flushed", 0).Log().LogEndOffset())
	})
}
