package disks

import (
	"fmt"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/internal/sim/machine"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// fillUp makes a broker's disk full after n more operations that need room. A
// write that finds no room still stores a few bytes, as on a real disk.
func fillUp(b *brokersim.Broker, n, keep int) (heal func()) {
	return machine.Of(b).Faults.Inject(vfs.Fault{Ops: vfs.OpsNeedingSpace, Err: syscall.ENOSPC, After: n, Keep: keep})
}

// seeds returns how many random runs there are on each kind of disk.
func seeds() uint64 { return testmain.Seeds(6, 18) }

// A disk becomes full in the middle of whatever its broker writes. The broker stops and says
// why, another broker leads, and nothing that was acked is lost. While there is no room, the
// broker cannot start, or stops again. Once there is room, it comes back and has everything.
func TestDiskFullAtTheNthWrite(t *testing.T) {
	for _, kind := range clustertest.DiskKinds {
		for seed := range seeds() {
			t.Run(fmt.Sprintf("%s/seed=%d", kind, seed), func(t *testing.T) {
				clustertest.OnDisk(t, kind, func(t *testing.T, c *brokertest.C) {
					rng := rand.New(rand.NewPCG(seed, 1))
					l := clustertest.StartSlowLoad(t, c)
					full := c.Broker(int32(1 + rng.IntN(3)))
					heal := fillUp(full, rng.IntN(60), rng.IntN(200))
					c.CreateTopic("payments", 2, 3)
					clustertest.RequireFailed(t, c, full, "no space left on device", full.Name())
					c.Must(brokersim.NotInISR("orders", 0, full.ID()))
					acked := c.Partition("orders", 0).HighWatermark
					c.Must(brokersim.Committed("orders", 0, acked+20)) // the other brokers go on

					startWhileFull(t, c, full)
					heal()
					if !full.Process().Up() {
						require.NoError(t, full.Start())
					}
					l.RequireReplicasEqual(t)
					require.Empty(t, clustertest.UncleanElections(t, c))
				}, clustertest.SmallSegments())
			})
		}
	}
}

// startWhileFull starts a broker on a disk that has no room.
func startWhileFull(t *testing.T, c *brokertest.C, full *brokersim.Broker) {
	t.Helper()
	if err := full.Start(); err != nil {
		require.ErrorContains(t, err, "start broker "+fmt.Sprint(full.ID()))
		require.ErrorContains(t, err, "no space left on device")
		require.NotContains(t, err.Error(), "\n")
		clustertest.RequireFailed(t, c, full, "no space left on device")
		return
	}
	clustertest.RequireFailed(t, c, full, "no space left on device") // the broker has to write down that it is registered
}

// Every disk is full at once, as would happen on one machine. No node can write
// any more, and what was acked is there when there is room again.
func TestAllDisksFull(t *testing.T) {
	clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
		l := clustertest.StartSlowLoad(t, c)
		time.Sleep(100 * time.Millisecond)
		for _, b := range c.Brokers() {
			b.Disk().Full()
		}
		for _, n := range c.Coordinator().Nodes() {
			n.Disk().Full()
		}
		for _, b := range c.Brokers() {
			clustertest.RequireFailed(t, c, b, "no space left on device")
		}
		time.Sleep(20 * time.Second)
		for _, n := range c.Coordinator().Nodes() {
			if n.Process() == brokersim.Failed {
				require.Contains(t, fmt.Sprint(c.Snapshot().Quorum.Nodes), "no space left on device")
			}
		}
		c.Heal()
		for _, n := range c.Coordinator().Nodes() {
			if !n.Process().Up() {
				require.NoError(t, n.Start())
			}
		}
		for _, b := range c.Brokers() {
			require.NoError(t, b.Start())
		}
		l.RequireReplicasEqual(t)
		require.Empty(t, clustertest.UncleanElections(t, c), "nothing was lost, so no election is unclean")
	}, clustertest.SmallSegments())
}

// A coordinator node whose disk is full fails, and the other nodes continue. A node never acknowledges an entry that it
// has not stored, so with two of three disks full no entry is committed.
func TestCoordinatorNodeFailsWhenItsDiskIsFull(t *testing.T) {
	clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
		l := clustertest.StartSlowLoad(t, c)
		for round := range 3 { // each time the active node, whichever it is
			full := c.Coordinator().Active()
			heal := machine.Of(full).Faults.Inject(vfs.Fault{Ops: vfs.OpsNeedingSpace, Err: syscall.ENOSPC, After: round, Keep: 7 * round})
			for i := 0; full.Process().Up(); i++ {
				_ = c.Cluster.CreateTopic(fmt.Sprintf("topic-%d-%d", round, i), 1, 1)
			}
			require.Equal(t, brokersim.Failed, full.Process())
			c.Must(brokersim.ActiveCoordinator())
			c.CreateTopic(fmt.Sprint("after-", round), 1, 1)
			heal()
			require.NoError(t, full.Start())
			c.Must(brokersim.FullISR())
		}
		nodes := c.Coordinator().Nodes()
		nodes[0].Disk().Full()
		nodes[1].Disk().Full()
		for nodes[0].Process().Up() || nodes[1].Process().Up() {
			_ = c.Cluster.CreateTopic("never", 1, 1)
			time.Sleep(10 * time.Second)
		}
		before := c.Snapshot().Offset
		require.Error(t, c.Cluster.CreateTopic("not now", 1, 1))
		require.Equal(t, before, c.Snapshot().Offset)
		c.Heal()
		require.NoError(t, nodes[0].Start())
		require.NoError(t, nodes[1].Start())
		c.Must(brokersim.ActiveCoordinator())
		c.CreateTopic("now", 1, 1)
		l.RequireReplicasEqual(t)
		require.NotZero(t, clustertest.Count(t, c, event.CoordinatorFailed))
	}, clustertest.SmallSegments(), brokersim.SnapshotEvery(16))
}

// A node fails if it has no room for a snapshot. Otherwise Raft would retry forever while its log grows.
func TestNodeFailsWithoutRoomForASnapshot(t *testing.T) {
	clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
		node := c.Coordinator().Active()
		heal := machine.Of(node).Faults.Inject(vfs.Fault{Ops: vfs.OpsNeedingSpace, Name: "snapshot-*", Err: syscall.ENOSPC})
		for i := 0; node.Process().Up() && i < 200; i++ {
			_ = c.Cluster.CreateTopic(fmt.Sprint("topic-", i), 1, 1)
			time.Sleep(time.Second)
		}
		require.Equal(t, brokersim.Failed, node.Process())
		heal()
		require.NoError(t, node.Start())
		c.Must(brokersim.FullISR())
		clustertest.Produce(t, clustertest.Producer(t, c), "a")
	}, clustertest.Orders(), brokersim.SnapshotEvery(16))
}
