package nodes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// The data path goes on while a minority of the coordinator nodes is down, and
// in the next test while all of them are.
func TestCoordinatorCrashes(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		p := clustertest.Producer(t, c)
		clustertest.Produce(t, p, "a")

		active := c.Coordinator().Active()
		require.NoError(t, active.Kill())
		began := time.Now()
		clustertest.Produce(t, p, "b")
		require.Less(t, time.Since(began), 100*time.Millisecond, "nobody needs a coordinator to write")
		c.Must(brokersim.ActiveCoordinator())
		require.NotEqual(t, active.ID(), c.Coordinator().Active().ID())

		old := c.Leader("orders", 0)
		require.NoError(t, old.Kill())
		c.Must(brokersim.NewLeader("orders", 0, old.ID()))
		clustertest.Produce(t, p, "c")
		require.NoError(t, active.Start())
		require.NoError(t, old.Start())
		c.Must(brokersim.FullISR())
		require.Equal(t, []string{"a", "b", "c"}, clustertest.Consume(t, c, 3))
	})
}

func TestWholeCoordinatorRestarts(t *testing.T) {
	for name, end := range map[string]func(*brokersim.Node) error{
		"killed": (*brokersim.Node).Kill, "powered off": (*brokersim.Node).PowerOff,
	} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"), brokersim.SnapshotEvery(64))
				p := clustertest.Producer(t, c)
				clustertest.Produce(t, p, "a")
				before := c.Snapshot()
				for _, n := range c.Coordinator().Nodes() {
					require.NoError(t, end(n))
				}
				require.Nil(t, c.Coordinator().Active())
				clustertest.Produce(t, p, "b")
				for _, n := range c.Coordinator().Nodes() {
					require.NoError(t, n.Start())
				}
				c.Must(brokersim.ActiveCoordinator())
				time.Sleep(5 * time.Second)
				c.Must(brokersim.FullISR())
				clustertest.Produce(t, p, "c")
				after := c.Snapshot()
				require.Equal(t, before.Brokers[0].Epoch, after.Brokers[0].Epoch, "nobody was fenced for the coordinator's absence")
				require.Equal(t, before.Partitions[0].LeaderEpoch, after.Partitions[0].LeaderEpoch)
				old := c.Leader("orders", 0)
				require.NoError(t, old.Kill())
				c.Must(brokersim.NewLeader("orders", 0, old.ID()))
			})
		})
	}
}

func TestActiveCoordinatorPausedOrIsolated(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		for range 3 {
			active := c.Coordinator().Active()
			cut := active.Isolate()
			c.Must(newActive(active.ID()))
			cut.Heal()
			c.Must(brokersim.FullISR())
			active = c.Coordinator().Active()
			active.Pause()
			c.Must(newActive(active.ID()))
			active.Resume()
			c.Must(brokersim.FullISR())
		}
	})
}

func newActive(not int32) brokersim.Cond {
	return func(s brokersim.Snapshot) (bool, string) {
		return s.Quorum.Active != "" && s.Quorum.Active != event.CoordinatorNode(not), "another active coordinator"
	}
}

// The active coordinator node is paused, and changes nothing when it resumes. Producers are not delayed, and no broker
// is fenced for heartbeats that the node missed during the pause.
func TestPausedActiveCoordinatorUnderLoad(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		l := clustertest.StartLoad(t, c)
		for range testmain.Amount(1, 3) {
			active := c.Coordinator().Active()
			active.Pause()
			c.Must(newActive(active.ID()))
			time.Sleep(5 * time.Second)
			active.Resume()
			time.Sleep(5 * time.Second)
			c.Must(brokersim.FullISR())
		}
		l.Stop()
		require.Less(t, l.Slowest, 50*time.Millisecond)
		l.RequireAckedKept(t)
		require.Zero(t, clustertest.Count(t, c, event.BrokerFenced, event.SessionExpired, event.BrokerGone))
	})
}

// A quorum of five coordinator nodes tolerates the loss of any two. When a third is gone, the metadata cannot change,
// but producers continue.
func TestFiveCoordinatorNodesLoseTwo(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Coordinators(5), brokersim.SnapshotEvery(64), brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		l := clustertest.StartLoad(t, c)
		nodes := c.Coordinator().Nodes()
		first := c.Coordinator().Active()
		require.NoError(t, first.Kill())
		c.Must(newActive(first.ID()))
		second := c.Coordinator().Active()
		require.NoError(t, second.PowerOff())
		c.Must(newActive(second.ID()))

		old := c.Leader("orders", 0)
		require.NoError(t, old.Kill())
		c.Must(brokersim.NewLeader("orders", 0, old.ID()))
		require.NoError(t, old.Start())
		c.Must(brokersim.FullISR())

		third := c.Coordinator().Active()
		require.NoError(t, third.Kill())
		c.Must(brokersim.Not(brokersim.ActiveCoordinator(), "the majority to be gone"))
		before := c.Partition("orders", 0).HighWatermark
		time.Sleep(3 * time.Second)
		require.Greater(t, c.Partition("orders", 0).HighWatermark, before+100, "nobody needs a coordinator to write")
		for _, n := range nodes {
			if !n.Process().Up() {
				require.NoError(t, n.Start())
			}
		}
		c.Must(brokersim.ActiveCoordinator())
		c.Must(brokersim.FullISR())
		l.Stop()
		require.Empty(t, l.Failed)
		l.RequireAckedKept(t)
	})
}

// While the only coordinator node is down, the metadata cannot change. The node restarts with its full state.
func TestSingleCoordinatorNodeRestartsWithItsState(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Coordinators(1), brokersim.SnapshotEvery(64), brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		l := clustertest.StartLoad(t, c)
		for _, end := range []func(*brokersim.Node) error{(*brokersim.Node).Kill, (*brokersim.Node).PowerOff} {
			only := c.Coordinator().Node(1)
			require.NoError(t, end(only))
			time.Sleep(3 * time.Second)
			require.NoError(t, only.Start())
			c.Must(brokersim.FullISR())
			time.Sleep(3 * time.Second)
		}
		require.Zero(t, clustertest.Count(t, c, event.BrokerFenced))
		old := c.Leader("orders", 0)
		require.NoError(t, old.Kill())
		c.Must(brokersim.NewLeader("orders", 0, old.ID()))
		require.NoError(t, old.Start())
		c.Must(brokersim.FullISR())
		l.Stop()
		require.Empty(t, l.Failed)
		l.RequireAckedKept(t)
	})
}
