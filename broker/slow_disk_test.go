package broker

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
)

// A new leader first writes what it fetched as a follower, so a slow disk delays the start of its leadership.
// Neither the metadata log nor the heartbeats wait for those writes.
func TestSlowDiskDelaysOnlyItsRoles(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		c.createTopic("orders", 1, 3)
		old := c.leader("orders", 0)
		next := c.brokers[c.state(old, "orders", 0).Replicas[1]]
		time.Sleep(checkpointEvery + time.Second)
		heal := next.faults.SlowBy(30*time.Second, 30*time.Second)
		_, err := c.replica(old, "orders", 0).Append(t.Context(), oneRecord("slow"), 1, time.Now())
		require.NoError(t, err)
		time.Sleep(time.Millisecond) // the followers have fetched it
		c.kill(c.brokers[old.ID()])

		b := next.broker
		c.eventually("it knows that it leads", func() bool { return c.state(b, "orders", 0).Leader == b.ID() })
		offset := b.Image().Offset()
		// This avoids Replica.Leading, which tries to complete the role change and may wait for the disk.
		leads := func() bool { return c.replica(b, "orders", 0).Status().Role == replication.Leading }
		require.False(t, leads(), "the record is not written yet")

		c.start(old.ID())
		c.eventually("the metadata log advances", func() bool { return b.Image().Offset() > offset })
		require.False(t, leads())
		time.Sleep(10 * time.Second)
		me, _ := b.Image().Broker(b.ID())
		require.False(t, me.Fenced)
		require.NotContains(t, c.kinds(), event.SessionExpired)
		heal()
		c.eventually("it leads", leads)
		c.write(b, "orders", 0, "at last")
		require.NotEqual(t, metadata.NoLeader, c.state(b, "orders", 0).Leader)
		c.requireNoFailures()
	})
}
