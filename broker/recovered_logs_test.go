package broker

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
)

// A topic is deleted and recreated on the same broker, which is paused and then killed before it learns of either.
// The new topic relies on that broker, but the log that the broker finds belongs to the old topic.
func TestTopicRecreatedWhileBrokerIsPaused(t *testing.T) {
	inBubble(t, 2, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		c.createTopicOn("orders", []int32{2})
		c.eventually("it leads", func() bool { return c.leader("orders", 0) != nil })
		n := c.brokers[2]
		c.write(n.broker, "orders", 0, "old")
		time.Sleep(2 * checkpointEvery)
		n.gate.Pause()
		paused := n.broker
		n.broker = nil // hides it from the helpers that wait for every live broker
		c.deleteTopic("orders")
		c.createTopicOn("orders", []int32{2})

		n.broker = paused
		c.kill(n)
		c.start(2)
		c.eventually("it leads the new topic", func() bool { return c.leader("orders", 0) != nil })
		require.Zero(t, c.write(n.broker, "orders", 0, "new").BaseOffset)
		c.requireNoFailures()
	})
}

// A topic id file without a checksum, as Kafka and older versions of brokersim write it, gets a checksum as soon as
// the metadata confirms the id.
func TestTopicIDFile_GetsChecksumOnRestart(t *testing.T) {
	inBubble(t, 1, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		c.createTopicOn("orders", []int32{1})
		c.eventually("it leads", func() bool { return c.leader("orders", 0) != nil })
		n := c.brokers[1]
		c.kill(n)
		const name = "orders-0/" + partition.TopicFile
		whole, err := vfs.ReadFile(n.disk, name)
		require.NoError(t, err)
		plain, _, _ := strings.Cut(string(whole), "crc32c")
		require.NoError(t, vfs.WriteFileSynced(n.disk, name, []byte(plain)))
		c.start(1)
		c.eventually("it leads", func() bool { return c.leader("orders", 0) != nil })
		again, err := vfs.ReadFile(n.disk, name)
		require.NoError(t, err)
		require.Equal(t, string(whole), string(again))
	})
}

// A power loss may remove any part of the logs that have never had a record. The broker creates them again.
func TestUnusedLogs_SurviveAPowerLoss(t *testing.T) {
	for name, stop := range map[string]bool{"running": false, "stopped": true} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, 1, nil, func(t *testing.T, c *cluster) {
				c.awaitUnfenced()
				c.createTopic("orders", 20, 1, "flush.messages", "1")
				n := c.brokers[1]
				c.write(n.broker, "orders", 3, "kept")
				if stop {
					require.NoError(t, n.broker.Stop())
				}
				c.powerOff(n)
				c.start(1)
				for p := range int32(20) {
					c.eventually("it leads", func() bool { return c.leader("orders", p) != nil })
					require.Equal(t, p == 3, c.write(n.broker, "orders", p, "new").BaseOffset == 1, "partition %d", p)
				}
				require.NotContains(t, c.kinds(), event.LogDamaged)
				c.requireNoFailures()
			})
		})
	}
}
