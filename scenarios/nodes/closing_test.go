package nodes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// A cluster can be closed in any state. The synctest bubble finds goroutines that are left.
func TestCloseInAnyState(t *testing.T) {
	for name, hurt := range map[string]func(c *brokersim.Cluster){
		"healthy":            func(*brokersim.Cluster) {},
		"everybody paused":   onAllNodes((*brokersim.Broker).Pause, (*brokersim.Node).Pause),
		"everybody killed":   onAllNodes(func(b *brokersim.Broker) { b.Kill() }, func(n *brokersim.Node) { n.Kill() }),
		"everybody off":      onAllNodes(func(b *brokersim.Broker) { b.PowerOff() }, func(n *brokersim.Node) { n.PowerOff() }),
		"everybody isolated": onAllNodes(func(b *brokersim.Broker) { b.Isolate() }, func(n *brokersim.Node) { n.Isolate() }),
		"disks stuck":        onAllNodes(func(b *brokersim.Broker) { b.Disk().Slow(time.Hour, time.Hour) }, func(n *brokersim.Node) { n.Disk().Slow(time.Hour, time.Hour) }),
		"a stop that waits":  func(c *brokersim.Cluster) { withoutCoordinator(c, func(b *brokersim.Broker) { b.Stop() }) },
		"a topic being created": func(c *brokersim.Cluster) {
			withoutCoordinator(c, func(*brokersim.Broker) { c.CreateTopic("late", 1, 1) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				c, err := brokersim.New(t.Context(), brokersim.InMemoryClients(), brokersim.Topic("orders", 2, 3))
				require.NoError(t, err)
				hurt(c)
				time.Sleep(3 * time.Second)
				began := time.Now()
				require.NoError(t, c.Close())
				require.Less(t, time.Since(began), time.Second)
			})
		})
	}
}

func onAllNodes(broker func(*brokersim.Broker), node func(*brokersim.Node)) func(*brokersim.Cluster) {
	return func(c *brokersim.Cluster) {
		for _, n := range c.Coordinator().Nodes() {
			node(n)
		}
		for _, b := range c.Brokers() {
			broker(b)
		}
	}
}

func withoutCoordinator(c *brokersim.Cluster, do func(*brokersim.Broker)) {
	for _, n := range c.Coordinator().Nodes() {
		n.Kill()
	}
	go do(c.Broker(2))
}

// Kill does not wait for the disk calls that are under way.
func TestKillDoesNotWaitForAStuckDisk(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		b := c.Leader("orders", 0)
		b.Disk().Slow(time.Hour, time.Hour)
		clustertest.Producer(t, c).Produce(t.Context(), kgo.StringRecord("x"), nil)
		time.Sleep(10 * time.Second)
		began := time.Now()
		require.NoError(t, b.Kill())
		require.Less(t, time.Since(began), time.Second)
	})
}

// A broker stops even if no coordinator can confirm its controlled shutdown, and Stop returns an error.
func TestStopWithoutCoordinator(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		for _, n := range c.Coordinator().Nodes() {
			require.NoError(t, n.Kill())
		}
		err := c.Broker(2).Stop()
		require.ErrorContains(t, err, "stop broker 2: ")
		require.Equal(t, brokersim.Stopped, c.Broker(2).Process())
	})
}

// Kill and PowerOff do not wait for a controlled shutdown that is in progress.
func TestKillDuringStop(t *testing.T) {
	for how, end := range map[brokersim.Process]func(*brokersim.Broker) error{
		brokersim.Killed: (*brokersim.Broker).Kill, brokersim.Off: (*brokersim.Broker).PowerOff,
	} {
		t.Run(string(how), func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
				stopped := make(chan error, 1)
				withoutCoordinator(c.Cluster, func(b *brokersim.Broker) { stopped <- b.Stop() })
				time.Sleep(time.Second)
				began := time.Now()
				c.Heal()
				c.Broker(2).Disk().Slow(0, time.Hour) // they do not wait for the broker's final syncs either
				require.NoError(t, end(c.Broker(2)))
				require.Less(t, time.Since(began), time.Second)
				require.ErrorContains(t, <-stopped, "stop broker 2: it was killed or powered off meanwhile")
				require.Equal(t, how, c.Broker(2).Process())
				c.Heal()
				require.NoError(t, c.Broker(2).Start())
			})
		})
	}
}

// Start and Kill calls that race with Close leave nothing running, and Start returns ErrClosed afterwards.
func TestStartDuringClose(t *testing.T) {
	for range 20 {
		brokertest.Virtual(t, func(t *testing.T) {
			c, err := brokersim.New(t.Context(), brokersim.InMemoryClients())
			require.NoError(t, err)
			require.NoError(t, c.Broker(1).Kill())
			started := make(chan error)
			go func() {
				err := c.Broker(1).Start()
				for err == nil {
					err = c.Broker(1).Kill()
					if err == nil {
						err = c.Broker(1).Start()
					}
				}
				started <- err
			}()
			require.NoError(t, c.Close())
			<-started
			require.False(t, c.Broker(1).Process().Up())
			require.ErrorIs(t, c.Broker(1).Start(), brokersim.ErrClosed)
		})
	}
}

// Concurrent operations on a broker are serialized, and no caller sees an intermediate state.
func TestConcurrentOperations(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		b := c.Broker(1)
		errs := make(chan error, 40)
		for i := range cap(errs) {
			go func() {
				switch i % 4 {
				case 0:
					errs <- b.Kill()
				case 1:
					errs <- b.Start()
				case 2:
					b.Pause()
					b.Resume()
					errs <- nil
				default:
					c.Snapshot()
					errs <- nil
				}
			}()
		}
		for range cap(errs) {
			<-errs // whether an operation is allowed depends on which came first
		}
		if !b.Process().Up() {
			require.NoError(t, b.Start())
		}
		c.Heal()
		c.Must(brokersim.FullISR())
	})
}
