package broker

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/sim/network"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
)

// A broker whose offset is below the start of the coordinator nodes' metadata log fetches a snapshot, and continues from
// there.
func TestFarBehindBrokerTakesASnapshot(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, c *cluster) {
		c.snapshots = 16
		for id, n := range c.coordinators { // restart them with the new setting
			c.kill(n)
			c.startCoordinator(id, id == 1)
		}
		c.awaitUnfenced()
		away := c.live()[2].ID()
		c.createTopic("first", 1, 3)
		c.kill(c.brokers[away])
		c.awaitFenced(away)
		for i := range 40 {
			c.createTopic(fmt.Sprintf("topic-%d", i), 1, 2)
		}
		time.Sleep(5 * time.Second)         // a snapshot is taken
		for id, n := range c.coordinators { // after a restart they have only the snapshot
			c.kill(n)
			c.startCoordinator(id, id == 1)
		}
		var chunks atomic.Int32
		coordinators := []string{"coordinator-1", "coordinator-2", "coordinator-3"}
		c.net.Intercept([]string{event.BrokerNode(away)}, coordinators, 59, func(network.Message) network.Verdict {
			chunks.Add(1)
			return network.Verdict{}
		})
		c.start(away)
		c.awaitUnfenced()
		require.Positive(t, chunks.Load(), "FetchSnapshot")
		c.eventually("the ISR is full", func() bool { return c.settled("first", 3) })
		require.Equal(t, 41, c.brokers[away].broker.Image().TopicCount())
		c.createTopic("last", 1, 3)
		c.requireNoFailures()
	})
}

// Every broker arrives at the same image, however it learned of it.
func TestBrokersAgreeOnTheImage(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		c.createTopic("orders", 4, 3)
		c.kill(c.brokers[2])
		c.awaitFenced(2)
		c.createTopic("returns", 2, 2)
		c.start(2)
		c.awaitUnfenced()
		c.eventually("every ISR is full", func() bool { return c.settled("orders", 12) && c.settled("returns", 4) })
		c.eventually("all have come equally far", func() bool {
			offset := c.live()[0].Image().Offset()
			return c.live()[1].Image().Offset() == offset && c.live()[2].Image().Offset() == offset
		})
		want := c.live()[0].Image().AppendTo(nil)
		for _, b := range c.live()[1:] {
			require.Equal(t, want, b.Image().AppendTo(nil))
		}
	})
}

// High watermarks are written every few seconds, and a replica starts from them.
func TestHighWatermarksSurviveACrash(t *testing.T) {
	inBubble(t, 1, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		c.createTopic("orders", 1, 1)
		b := c.brokers[1].broker
		c.write(b, "orders", 0, "one")
		c.write(b, "orders", 0, "two")
		time.Sleep(checkpointEvery + time.Second)
		text, err := vfs.ReadFile(c.brokers[1].disk, highWatermarksFile)
		require.NoError(t, err)
		require.Equal(t, "0\n1\norders 0 2\n", string(text))

		c.kill(c.brokers[1])
		// This high watermark is above the end of the log, and is lowered to it.
		require.NoError(t, vfs.WriteFileSynced(c.brokers[1].disk, highWatermarksFile, []byte("0\n1\norders 0 99\n")))
		b = c.start(1)
		c.awaitUnfenced()
		require.Equal(t, int64(2), c.replica(b, "orders", 0).HighWatermark())
	})
}

// A malformed high watermark checkpoint is ignored, because the broker can start without it.
func TestNonsenseInACheckpointIsIgnored(t *testing.T) {
	inBubble(t, 1, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		c.createTopic("orders", 1, 1)
		c.write(c.brokers[1].broker, "orders", 0, "one")
		c.kill(c.brokers[1])
		require.NoError(t, vfs.WriteFileSynced(c.brokers[1].disk, highWatermarksFile, []byte("garbage")))
		b := c.start(1)
		c.awaitUnfenced()
		c.eventually("it leads", func() bool { return c.leader("orders", 0) != nil })
		require.Equal(t, int64(1), c.replica(b, "orders", 0).HighWatermark())
	})
}

func TestStart_RejectsDiskOfAnotherCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := network.New(1)
		defer net.Close()
		configs, err := metadata.NewBrokerConfig(nil)
		require.NoError(t, err)
		disk := vfs.NewMem(1)
		foreign := "cluster.id=another\ndirectory.id=" + newUUID().String() + "\nnode.id=1\nversion=1\n"
		require.NoError(t, vfs.WriteFileSynced(disk, metaPropertiesFile, []byte(foreign)))
		l, err := net.Host("broker-1").Listen("broker-1:9090", true)
		require.NoError(t, err)
		_, err = Start(Config{ID: 1, ClusterID: "mine", FS: disk, Config: configs, Coordinators: []string{"coordinator-1:9090"},
			Dial: net.Host("broker-1").DialContext, Listeners: []Listener{{Name: metadata.InternalListener, Listener: l}}})
		require.ErrorIs(t, err, metadata.ErrInconsistentClusterID)
		_, err = net.Host("broker-1").Listen("broker-1:9090", true)
		require.NoError(t, err, "the listener was closed")
	})
}

// When the active coordinator stops responding, brokers find the next one in time, so that none is fenced.
func TestUnresponsiveCoordinator_NoBrokerIsFenced(t *testing.T) {
	for _, how := range []string{"paused", "cut"} {
		t.Run(how, func(t *testing.T) {
			inBubble(t, 3, nil, func(t *testing.T, c *cluster) {
				c.awaitUnfenced()
				time.Sleep(3 * time.Second)
				for id, n := range c.coordinators {
					if _, active := n.coordinator.Active(); !active {
						continue
					}
					if how == "paused" {
						n.gate.Pause()
						defer n.gate.Resume()
					} else {
						everybody := []string{"broker-1", "broker-2", "broker-3", "coordinator-1", "coordinator-2", "coordinator-3"}
						others := everybody[:0]
						for _, name := range everybody {
							if name != event.CoordinatorNode(id) {
								others = append(others, name)
							}
						}
						c.net.Cut([]string{event.CoordinatorNode(id)}, others)
					}
				}
				time.Sleep(10 * time.Second)
				require.NotContains(t, c.kinds(), event.SessionExpired)
				require.NotContains(t, c.kinds(), event.BrokerFenced)
				c.createTopic("orders", 3, 3)
			})
		})
	}
}

// If two processes run under one id, the second one keeps asking for a while and then gives up.
func TestDuplicateBrokerGivesUp(t *testing.T) {
	inBubble(t, 1, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		second := c.newNode("broker-9", 99)
		first := c.brokers[1]
		c.brokers[1] = second
		c.start(1) // from another machine
		require.ErrorIs(t, c.failure(), metadata.ErrDuplicateBrokerRegistration)
		me, _ := first.broker.Image().Broker(1)
		require.Equal(t, first.broker.Epoch(), me.Epoch)
		require.False(t, me.Fenced)
		c.kill(second)
		c.brokers[1] = first
	})
}

// On a busy machine the coordinator may fence a dead process many session timeouts late.
func TestStrictDuplicateBrokerTriesForAMinute(t *testing.T) {
	inBubble(t, 1, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		strict, err := metadata.NewBrokerConfig(nil)
		require.NoError(t, err)
		strict.Strict = true
		first, second := c.brokers[1], c.newNode("broker-9", 99)
		c.configs, c.brokers[1] = strict, second
		c.start(1)
		time.Sleep(time.Minute - time.Second)
		require.Empty(t, c.failures)
		require.ErrorIs(t, c.failure(), metadata.ErrDuplicateBrokerRegistration)
		c.kill(second)
		c.brokers[1] = first
	})
}

// Starting does not depend on timers: registration, unfencing, a topic and a leader take a few
// milliseconds.
func TestStartIsImmediate(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, c *cluster) {
		began := time.Now()
		c.awaitUnfenced()
		c.createTopic("orders", 3, 3)
		require.Less(t, time.Since(began), 100*time.Millisecond)
	})
}
