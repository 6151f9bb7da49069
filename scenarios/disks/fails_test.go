package disks

import (
	"errors"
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
	"github.com/brokersim/brokersim/internal/sim/machine"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// A disk fails at the n-th operation of some kind, once or from then on, and may have
// stored part of what was to be written. The broker goes down at the first failure, however
// well the disk works afterwards. Another broker leads, and nothing that was acked is lost.
func TestDiskFailsAtTheNthOperation(t *testing.T) {
	ops := map[string]struct {
		op   vfs.Op
		most int // how many operations may succeed before
	}{
		"write": {vfs.OpWrite, 25}, "sync": {vfs.OpSync, 25}, "sync of names": {vfs.OpSyncDir, 4}, "create": {vfs.OpCreate, 10},
		"rename": {vfs.OpRename, 1}, "anything": {vfs.AnyOp &^ (vfs.OpRemove | vfs.OpList), 50},
	}
	for _, kind := range clustertest.DiskKinds {
		for name, o := range ops {
			for seed := range seeds() / 6 {
				t.Run(fmt.Sprintf("%s/%s/seed=%d", kind, name, seed), func(t *testing.T) {
					clustertest.OnDisk(t, kind, func(t *testing.T, c *brokertest.C) {
						rng := rand.New(rand.NewPCG(seed, uint64(o.op)))
						l := clustertest.StartSlowLoad(t, c)
						bad := c.Broker(int32(1 + rng.IntN(3)))
						machine.Of(bad).Faults.Inject(vfs.Fault{
							Ops: o.op, Err: syscall.EIO, After: rng.IntN(o.most), Times: rng.IntN(2), Keep: rng.IntN(100),
						})
						clustertest.RequireFailed(t, c, bad, "input/output error", bad.Name())
						c.Must(brokersim.NotInISR("orders", 0, bad.ID()))
						machine.Of(bad).Faults.HealAll()
						require.NoError(t, bad.Start())
						l.RequireReplicasEqual(t)
						require.Empty(t, clustertest.UncleanElections(t, c))
					}, clustertest.SmallSegments("flush.messages=1"))
				})
			}
		}
	}
}

// A failed sync is never retried, and the data that it covered is no longer trusted. The broker registers as uncleanly
// restarted, even though no loss is visible on the disk.
func TestAFailedSyncIsNotRepeated(t *testing.T) {
	clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
		l := clustertest.StartSlowLoad(t, c)
		bad := c.Leader("orders", 0)
		epoch := clustertest.BrokerState(t, c, bad).Epoch
		machine.Of(bad).Faults.Inject(vfs.Fault{Ops: vfs.OpSync, Name: "*.log", Err: syscall.EIO, Times: 1})
		clustertest.RequireFailed(t, c, bad, "sync", "input/output error")
		require.NoError(t, bad.Start())
		l.RequireReplicasEqual(t)
		returns := clustertest.Registration(t, c, bad, epoch)
		require.Equal(t, false, returns.Data["clean"], "what was not synced may be gone")
		require.Empty(t, clustertest.UncleanElections(t, c))
	}, clustertest.SmallSegments("flush.messages=1"))
}

// The broker also registers as uncleanly restarted if the disk had no room to record the failed sync.
func TestAFailedSyncOnAFullDisk(t *testing.T) {
	clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
		l := clustertest.StartSlowLoad(t, c)
		bad := c.Leader("orders", 0)
		epoch := clustertest.BrokerState(t, c, bad).Epoch
		machine.Of(bad).Faults.Inject(vfs.Fault{Ops: vfs.OpSync, Name: "*.log", Err: syscall.EIO, Times: 1})
		full := noRoomFor(bad, "broker-epoch*")
		clustertest.RequireFailed(t, c, bad, "sync", "input/output error")
		full()
		require.NoError(t, bad.Start())
		l.RequireReplicasEqual(t)
		require.Equal(t, false, clustertest.Registration(t, c, bad, epoch).Data["clean"])
	}, clustertest.SmallSegments("flush.messages=1"))
}

// A broker whose disk cannot be read goes down. The client learns of the next
// leader and reads on without a gap.
func TestReadsThatFail(t *testing.T) {
	clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
		l := clustertest.StartSlowLoad(t, c)
		time.Sleep(15 * time.Second) // until the oldest records are not in memory any more
		bad := c.Leader("orders", 0)
		heal := machine.Of(bad).Faults.Fail(vfs.OpRead, "*.log", syscall.EIO)
		n := int(c.Partition("orders", 0).HighWatermark)
		read := clustertest.Consume(t, c, n)
		clustertest.RequireFailed(t, c, bad, "read", "input/output error")
		l.Stop()
		require.Equal(t, l.Acked[:n], read[:n])
		require.ErrorContains(t, bad.Start(), "input/output error")
		heal()
		require.NoError(t, bad.Start())
		l.RequireReplicasEqual(t)
		require.Empty(t, clustertest.UncleanElections(t, c))
	}, clustertest.SmallSegments())
}

// A slow disk delays producers but loses nothing. Heartbeats need no disk, so no broker is fenced.
func TestASlowSyncLosesNothing(t *testing.T) {
	clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
		l := clustertest.StartLoad(t, c)
		leader := c.Leader("orders", 0)
		slow := leader.Disk().Slow(0, 300*time.Millisecond)
		began := c.Partition("orders", 0).HighWatermark
		time.Sleep(10 * time.Second)
		c.Must(brokersim.Committed("orders", 0, began+5))
		require.Equal(t, leader.ID(), c.Leader("orders", 0).ID())
		slow.Heal()
		time.Sleep(time.Second)
		l.RequireReplicasEqual(t)
		require.GreaterOrEqual(t, l.Slowest, 300*time.Millisecond) // a sync that is shared is waited for once
		require.Zero(t, clustertest.Count(t, c, event.BrokerFenced))
		require.Zero(t, clustertest.Count(t, c, event.ISRShrunk))
	}, clustertest.SmallSegments("flush.messages=1"))
}

// A disk that fails takes its broker down, but no acknowledged record is lost.
func TestFailingDiskTakesBrokerDown(t *testing.T) {
	for name, inject := range map[string]func(*brokersim.Disk) *brokersim.Fault{
		"full":   (*brokersim.Disk).Full,
		"broken": func(d *brokersim.Disk) *brokersim.Fault { return d.Fail(syscall.EIO) },
	} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
				p := clustertest.Producer(t, c)
				clustertest.Produce(t, p, "a")
				leader := c.Leader("orders", 0)
				f := inject(leader.Disk())
				clustertest.Produce(t, p, "b")
				c.Must(brokersim.NewLeader("orders", 0, leader.ID()))
				c.Must(func(s brokersim.Snapshot) (bool, string) {
					b, _ := s.Broker(leader.ID())
					return b.Process == brokersim.Failed, "the broker to give up"
				})
				failed := false
				for e := range c.Events(t.Context(), 0) {
					if failed = e.Kind == event.BrokerFailed; failed {
						err, _ := e.Data["error"].(error)
						require.Error(t, err)
						require.True(t, errors.Is(err, syscall.EIO) || errors.Is(err, syscall.ENOSPC), err)
						break
					}
				}
				f.Heal()
				require.NoError(t, leader.Start())
				c.Must(brokersim.FullISR())
				require.Equal(t, []string{"a", "b"}, clustertest.Consume(t, c, 2))
			})
		})
	}
}
