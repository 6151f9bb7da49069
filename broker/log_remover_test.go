package broker

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// A broker is killed while it removes the log of the second of two deleted topics. Its next start finds no damage,
// and is clean.
func TestKilledWhileItRemovesLogs(t *testing.T) {
	inBubble(t, 1, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		n := c.brokers[1]
		for _, topic := range []string{"first", "second"} {
			c.createTopic(topic, 1, 1)
			c.write(n.broker, topic, 0, "a")
			require.NoError(t, c.replica(n.broker, topic, 0).Log().Checkpoint(time.Now()))
		}
		time.Sleep(2 * checkpointEvery)
		held, release := n.faults.Hold(vfs.OpRemove, "first-0*/*.snapshot")
		c.deleteTopic("first")
		<-held
		c.deleteTopic("second")
		held, _ = n.faults.Hold(vfs.OpRemove, "second-0*/*.snapshot")
		release()
		<-held
		c.kill(n)
		n.faults.HealAll()

		c.start(1)
		require.NotContains(t, c.kinds(), event.LogDamaged)
		require.NotEqual(t, int64(-1), n.broker.lifecycle.cleanEpoch)
		names, err := n.disk.List(".")
		require.NoError(t, err)
		require.NotContains(t, strings.Join(names, " "), "second", "what was left is gone")
	})
}
