package broker

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/broker/internal/hosted"
)

// since reports every change, and stops reporting it once the replica has been ticked.
func TestTickQueue_SinceReportsEachChange(t *testing.T) {
	var s tickQueue
	version, changed := s.changedSince(0)
	require.False(t, changed)
	one, two := new(hosted.Replica), new(hosted.Replica)
	s.add(one)
	version, changed = s.changedSince(version)
	require.True(t, changed)
	version, changed = s.changedSince(version)
	require.True(t, changed, "a queued replica may keep changing without being added again")
	require.Equal(t, []*hosted.Replica{one}, s.take())
	version, changed = s.changedSince(version)
	require.True(t, changed, "changes from before the tick are still reported")
	version, changed = s.changedSince(version)
	require.False(t, changed)
	s.add(two)
	require.Equal(t, []*hosted.Replica{two}, s.take())
	require.Empty(t, s.take())
	version, changed = s.changedSince(version)
	require.True(t, changed)
	_, changed = s.changedSince(version)
	require.False(t, changed)
}

// An idle broker has no replicas to tick. A replica that was written to is ticked until all followers have the
// records, and its log's tail is freed in the next round.
func TestIdleReplicasAreLeftAlone(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		c.createTopic("orders", 20, 3)
		c.eventually("everything is quiet", func() bool { return c.queuedForTick() == 0 })
		b := c.leader("orders", 7)
		c.write(b, "orders", 7, "one")
		require.Positive(t, c.queuedForTick())
		c.eventually("it is quiet again", func() bool { return c.queuedForTick() == 0 })

		// A follower that cannot fetch is still noticed in time.
		var follower int32 = 1
		if b.ID() == 1 {
			follower = 2
		}
		heal := c.net.Cut([]string{c.brokers[follower].host.Name()}, []string{c.brokers[b.ID()].host.Name()})
		defer heal()
		time.Sleep(time.Second)
		c.write(b, "orders", 7, "two")
		began := time.Now()
		c.eventually("the follower has left the ISR", func() bool {
			return len(c.state(b, "orders", 7).ISR) == 2
		})
		require.Less(t, time.Since(began), 2*c.configs.ReplicaLagTimeMax)
	})
}

// queuedForTick returns how many replicas are waiting to be ticked.
func (c *cluster) queuedForTick() (n int) {
	for _, b := range c.live() {
		s := b.ticker.queue
		s.mu.Lock()
		n += len(s.list)
		s.mu.Unlock()
	}
	return n
}

// A replica that was overlooked is ticked together with all others, after a minute at the latest.
func TestTicker_SweepCatchesMissedReplica(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		c.createTopic("orders", 1, 3)
		time.Sleep(2 * c.configs.ReplicaLagTimeMax)
		c.eventually("everything is quiet", func() bool { return c.queuedForTick() == 0 })
		b := c.leader("orders", 0)
		follower := int32(1)
		if b.ID() == 1 {
			follower = 2
		}
		heal := c.net.Cut([]string{c.brokers[follower].host.Name()}, []string{c.brokers[b.ID()].host.Name()})
		defer heal()
		_, err := c.replica(b, "orders", 0).Append(t.Context(), oneRecord("one"), 1, time.Now())
		require.NoError(t, err)
		require.NotEmpty(t, b.ticker.queue.take(), "drops the replica from the queue; it is not added again until it is ticked")
		time.Sleep(2 * c.configs.ReplicaLagTimeMax)
		require.Len(t, c.state(b, "orders", 0).ISR, 3, "the replica was not ticked")
		time.Sleep(sweepEvery)
		c.eventually("the follower has left the ISR", func() bool { return len(c.state(b, "orders", 0).ISR) == 2 })
	})
}
