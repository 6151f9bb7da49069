package disks

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/sim/machine"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// changes are the operations that change a disk.
var changes = map[string]vfs.Op{
	"write": vfs.OpWrite, "sync": vfs.OpSync, "rename": vfs.OpRename, "create": vfs.OpCreate, "sync of names": vfs.OpSyncDir, "truncate": vfs.OpTruncate,
}

// restartWithSpy restarts a broker with its disk wrapped in a spy.
func restartWithSpy(t *testing.T, c *brokertest.C, b *brokersim.Broker) (s *spy) {
	t.Helper()
	require.NoError(t, b.Kill())
	c.Must(brokersim.NotInISR("orders", 0, b.ID()))
	s = &spy{Disk: machine.Of(b).Disk}
	machine.Of(b).Disk = s
	require.NoError(t, b.Start())
	machine.Of(b).Disk = s.Disk // for the next incarnation
	c.Must(brokersim.FullISR())
	return s
}

// provoke makes a broker perform op if the load alone would not. For a truncation, it makes the broker lead and append a
// record that no follower fetches.
func provoke(t *testing.T, c *brokertest.C, b *brokersim.Broker, op vfs.Op) {
	t.Helper()
	if op != vfs.OpTruncate {
		return
	}
	if c.Leader("orders", 0) != b {
		for _, other := range c.Brokers() {
			if other != b {
				require.NoError(t, other.Kill())
			}
		}
		c.Must(brokersim.LedBy("orders", 0, b.ID()))
		for _, other := range c.Brokers() {
			if other != b {
				require.NoError(t, other.Start())
			}
		}
		c.Must(brokersim.FullISR())
	}
	p := clustertest.Producer(t, c, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	require.NoError(t, p.Ping(t.Context()))
	cut := b.Isolate()
	clustertest.Produce(t, p, "only the zombie has this") // it is lost, as acks=1 allows
	c.Must(brokersim.NewLeader("orders", 0, b.ID()))
	cut.Heal()
}

// A broker is killed while a disk call is held, and the call is released before the broker restarts. The call must not
// reach the disk of the next incarnation.
func TestInFlightWhenABrokerIsKilled(t *testing.T) {
	for name, op := range changes {
		for _, kind := range clustertest.DiskKinds {
			t.Run(name+"/"+kind, func(t *testing.T) {
				clustertest.OnDisk(t, kind, func(t *testing.T, c *brokertest.C) {
					l := clustertest.StartSlowLoad(t, c)
					b := c.Leader("orders", 0)
					s := restartWithSpy(t, c, b)
					held, release := machine.Of(b).Faults.Hold(op, "")
					defer release()
					provoke(t, c, b, op)
					<-held
					require.NoError(t, b.Kill(), "Kill does not wait for the held call")
					s.ended.Store(true)
					release()
					require.NoError(t, b.Start())
					time.Sleep(time.Second)
					l.RequireReplicasEqual(t)
					require.Zero(t, s.late.Load())
					require.Empty(t, clustertest.UncleanElections(t, c))
				}, clustertest.SmallSegments("flush.messages=3"))
			})
		}
	}
}

// A call that is already in the kernel cannot be canceled. Kill and PowerOff wait until it has returned, and so does the
// next Start.
func TestKillWaitsForASystemCallInProgress(t *testing.T) {
	for end, lose := range map[string]func(*brokersim.Broker) error{"kill": (*brokersim.Broker).Kill, "power off": (*brokersim.Broker).PowerOff} {
		for name, op := range changes {
			for i, kind := range clustertest.DiskKinds {
				if (i == 0) == (end == "kill") {
					continue
				}
				t.Run(fmt.Sprintf("%s/%s/%s", end, name, kind), func(t *testing.T) {
					clustertest.OnDisk(t, kind, func(t *testing.T, c *brokertest.C) {
						l := clustertest.StartSlowLoad(t, c)
						b := c.Leader("orders", 0)
						s, inside := restartWithSpy(t, c, b), newStall(op)
						s.stall.Store(inside)
						provoke(t, c, b, op)
						<-inside.held
						ended, started := make(chan error, 1), make(chan error, 1)
						go func() {
							ended <- lose(b)
							s.ended.Store(true)
						}()
						time.Sleep(time.Second)
						go func() { started <- b.Start() }()
						time.Sleep(time.Second)
						require.Empty(t, ended)
						require.Empty(t, started)
						close(inside.release)
						require.NoError(t, <-ended)
						require.NoError(t, <-started)
						l.RequireReplicasEqual(t)
						require.Zero(t, s.late.Load())
						require.Empty(t, clustertest.UncleanElections(t, c))
					}, clustertest.SmallSegments("flush.messages=3"))
				})
			}
		}
	}
}

// A Raft entry that a coordinator node was writing when it was killed must not reach the disk after the kill.
func TestInFlightWhenACoordinatorNodeIsKilled(t *testing.T) {
	clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
		l := clustertest.StartSlowLoad(t, c)
		for i, op := range []vfs.Op{vfs.OpWrite, vfs.OpSync} {
			node := c.Coordinator().Active()
			require.NoError(t, node.Kill())
			s := &spy{Disk: machine.Of(node).Disk}
			machine.Of(node).Disk = s
			require.NoError(t, node.Start())
			machine.Of(node).Disk = s.Disk
			c.Must(brokersim.ActiveCoordinator())
			time.Sleep(3 * time.Second)

			held, release := machine.Of(node).Faults.Hold(op, "")
			var asking sync.WaitGroup
			asking.Go(func() { _ = c.Cluster.CreateTopic(fmt.Sprint("topic-", i), 1, 1) }) // it may succeed or fail
			<-held
			require.NoError(t, node.Kill())
			s.ended.Store(true)
			release()
			require.NoError(t, node.Start())
			asking.Wait()
			c.CreateTopic(fmt.Sprint("after-", i), 1, 1)
			time.Sleep(3 * time.Second)
			require.Zero(t, s.late.Load())
			c.Must(func(now brokersim.Snapshot) (bool, string) {
				for _, n := range now.Quorum.Nodes {
					if n.Offset != now.Offset {
						return false, "every node to apply the whole metadata log"
					}
				}
				return true, ""
			})
		}
		l.RequireReplicasEqual(t)
	}, clustertest.SmallSegments())
}
