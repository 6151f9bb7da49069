package durability

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/sim/machine"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// All nodes go down at once, and min.insync.replicas - 1 replicas lose what
// their disks had not synced; the others keep what they wrote. Nothing that was
// acked is lost, though nothing was synced, whichever broker comes back first.
func TestPowerLossOfMinISRMinusOne(t *testing.T) {
	for name, choose := range map[string]func(c *brokertest.C) *brokersim.Broker{
		"the leader": func(c *brokertest.C) *brokersim.Broker { return c.Leader("orders", 0) },
		"a follower": func(c *brokertest.C) *brokersim.Broker { return c.Followers("orders", 0)[0] },
	} {
		t.Run(name, func(t *testing.T) {
			clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
				l := clustertest.StartSlowLoad(t, c)
				time.Sleep(300 * time.Millisecond)
				l.Stop()
				lossy := choose(c)
				for _, n := range c.Coordinator().Nodes() {
					require.NoError(t, n.Kill())
				}
				for _, b := range c.Brokers() {
					if b == lossy {
						require.NoError(t, b.PowerOff())
					} else {
						require.NoError(t, b.Kill())
					}
				}
				for _, n := range c.Coordinator().Nodes() {
					require.NoError(t, n.Start())
				}
				c.Must(brokersim.ActiveCoordinator())
				require.NoError(t, lossy.Start())
				c.Must(brokersim.Registered(lossy.ID(), brokersim.Unfenced))
				time.Sleep(3 * time.Second)
				for _, b := range c.Brokers() {
					if b != lossy {
						require.NoError(t, b.Start())
					}
				}
				l.RequireReplicasEqual(t)
				require.Empty(t, clustertest.UncleanElections(t, c))
			}, clustertest.Orders())
		})
	}
}

// All replicas lose power at once. By default, as in Kafka, acknowledged records that were not synced may be lost. The
// election is reported as unclean, and the log is a prefix of the acknowledged records. With flush.messages=1 nothing is
// lost.
func TestPowerLossOfAllReplicas(t *testing.T) {
	for name, safe := range map[string]bool{"by default": false, "flush.messages=1": true} {
		t.Run(name, func(t *testing.T) {
			flush := "flush.messages=9223372036854775807"
			if safe {
				flush = name
			}
			clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
				l := clustertest.StartSlowLoad(t, c)
				time.Sleep(300 * time.Millisecond)
				l.Stop()
				clustertest.RestartAll(t, c, (*brokersim.Node).PowerOff, (*brokersim.Broker).PowerOff)
				require.NotEmpty(t, clustertest.UncleanElections(t, c), "a possible loss is reported")
				end := c.Partition("orders", 0).Replicas[0].LEO
				c.Must(brokersim.Replicated("orders", 0, end))
				if safe {
					require.Equal(t, int64(len(l.Acked)), end)
				}
				require.LessOrEqual(t, end, int64(len(l.Acked)))
				if end > 0 {
					require.Equal(t, l.Acked[:end], clustertest.Consume(t, c, int(end)))
				}
				lost := len(l.Acked) - int(end)
				t.Logf("%d of %d acked orders are lost", lost, len(l.Acked))
				if !safe {
					require.Positive(t, lost, "nothing had been synced")
				}
			}, clustertest.Orders(flush))
		})
	}
}

// A broker loses power while it writes the checkpoint of the leader epochs, at every
// step of the write. The checkpoint is rebuilt from the log, and nothing else is missing.
func TestEpochCheckpoint_TornByPowerLoss(t *testing.T) {
	for step, op := range map[string]vfs.Op{
		"create": vfs.OpCreate, "write": vfs.OpWrite, "sync": vfs.OpSync, "rename": vfs.OpRename,
	} {
		for seed := range uint64(4) {
			for _, kind := range clustertest.DiskKinds {
				if kind == "files" && seed > 0 {
					continue // real files always take the worst case
				}
				t.Run(fmt.Sprintf("%s/%s/seed=%d", step, kind, seed), func(t *testing.T) {
					clustertest.OnDisk(t, kind, func(t *testing.T, c *brokertest.C) {
						l := clustertest.StartSlowLoad(t, c)
						time.Sleep(100 * time.Millisecond)
						old := c.Leader("orders", 0)
						var helds []<-chan struct{}
						for _, b := range c.Followers("orders", 0) {
							held, release := machine.Of(b).Faults.Hold(op, "leader-epoch-checkpoint*")
							defer release()
							helds = append(helds, held)
						}
						followers := c.Followers("orders", 0)
						require.NoError(t, old.Kill()) // one of them is elected and writes down its epoch
						torn := followers[0]
						select {
						case <-helds[0]:
						case <-helds[1]:
							torn = followers[1]
						}
						require.NoError(t, torn.PowerOff())
						for _, b := range followers {
							machine.Of(b).Faults.HealAll()
						}
						require.NoError(t, old.Start())
						require.NoError(t, torn.Start())
						l.RequireReplicasEqual(t)
						l.ProduceMore(t) // in an epoch that all of them then have
						l.RequireReplicasEqual(t)
						require.Empty(t, clustertest.UncleanElections(t, c))
						starts := c.Partition("orders", 0).Replicas[0].EpochStarts
						for _, r := range c.Partition("orders", 0).Replicas {
							require.Equal(t, starts, r.EpochStarts)
						}
					}, clustertest.Orders(), brokersim.Seed(seed+1))
				})
			}
		}
	}
}

// The checkpoint is gone from every broker at once. It holds nothing that the log does not have.
func TestEpochCheckpoint_MissingOnAllBrokers(t *testing.T) {
	clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
		p := clustertest.Producer(t, c)
		clustertest.Produce(t, p, "a")
		c.Must(brokersim.Replicated("orders", 0, 1))
		old := c.Leader("orders", 0)
		require.NoError(t, old.Kill())
		c.Must(brokersim.NewLeader("orders", 0, old.ID()))
		clustertest.Produce(t, p, "b")
		before := c.Partition("orders", 0).Replicas[0].EpochStarts
		for _, b := range c.Brokers() {
			if b.Process().Up() {
				require.NoError(t, b.Kill())
			}
			require.NoError(t, machine.Of(b).Disk.Remove("orders-0/leader-epoch-checkpoint"))
		}
		for _, b := range c.Brokers() {
			require.NoError(t, b.Start())
		}
		c.Must(brokersim.FullISR())
		c.Must(brokersim.Replicated("orders", 0, 2))
		for _, r := range c.Partition("orders", 0).Replicas {
			require.Subset(t, r.EpochStarts, before, "broker %d", r.Broker)
		}
		require.Empty(t, clustertest.UncleanElections(t, c))
	}, clustertest.Orders())
}
