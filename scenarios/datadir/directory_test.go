package datadir

import (
	"fmt"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// withCluster runs f on the cluster in a directory, and closes the cluster when f has returned.
func withCluster(t *testing.T, dir string, f func(t *testing.T, c *brokertest.C), opts ...brokersim.Option) {
	t.Helper()
	ok := t.Run("", func(t *testing.T) {
		f(t, brokertest.Start(t, append([]brokersim.Option{brokersim.DataDir(dir)}, opts...)...))
	})
	require.True(t, ok)
}

func TestADirectoryIsContinued(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data [12 %s") // glob and format characters must be taken literally
	var want []string
	var before brokersim.Snapshot
	for round := range 3 {
		withCluster(t, dir, func(t *testing.T, c *brokertest.C) {
			now := c.Snapshot()
			require.Len(t, now.Partitions[0].ISR, 3)
			if round > 0 {
				require.Equal(t, before.Partitions[0].HighWatermark, now.Partitions[0].HighWatermark)
				require.Equal(t, before.Partitions[0].Assigned, now.Partitions[0].Assigned)
				require.Greater(t, now.Offset, before.Offset)
				for i := range now.Brokers {
					require.Greater(t, now.Brokers[i].Epoch, before.Brokers[i].Epoch)
				}
				for _, e := range clustertest.Events(t, c) {
					require.NotEqual(t, event.TopicCreated, e.Kind, "earlier changes must not be reported again")
					require.NotEqual(t, true, e.Data["unclean"], "%v", e)
				}
			}
			p := clustertest.Producer(t, c)
			more := clustertest.Values(fmt.Sprint(round), 10)
			clustertest.Produce(t, p, more...)
			want = append(want, more...)
			require.Equal(t, want, clustertest.Consume(t, c, len(want)))
			before = c.Snapshot()
		}, clustertest.Orders())
	}
}

// If a topic already exists in the directory, the Topic option must match it.
func TestTopicsOfAContinuedCluster(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	withCluster(t, dir, func(*testing.T, *brokertest.C) {}, clustertest.Orders())
	withCluster(t, dir, func(t *testing.T, c *brokertest.C) {
		require.Len(t, c.Snapshot().Partitions, 3, "orders is there, payments is made")
	}, clustertest.Orders(), brokersim.Topic("payments", 2, 1))
	for _, wrong := range []struct {
		topic brokersim.Option
		says  string
	}{
		{brokersim.Topic("orders", 2, 3), "with 1 partition and 3 replicas"},
		{brokersim.Topic("orders", 1, 2), "with 1 partition and 3 replicas"},
		{brokersim.Topic("orders", 1, 3, "flush.messages=1"), "without flush.messages: "},
		{brokersim.Topic("orders", 1, 3, "min.insync.replicas=3"), "with min.insync.replicas=2: "},
	} {
		_, err := brokersim.New(t.Context(), brokersim.DataDir(dir), wrong.topic)
		require.ErrorContains(t, err, wrong.says)
		require.ErrorContains(t, err, dir)
	}
	withCluster(t, dir, func(t *testing.T, c *brokertest.C) { c.Must(brokersim.FullISR()) })
}

// All nodes are killed and started again: nothing that was acknowledged is lost,
// and no election is unclean.
func TestWholeClusterKilledOnDisk(t *testing.T) {
	t.Parallel()
	c := brokertest.Start(t, brokersim.DataDir(t.TempDir()), clustertest.Orders())
	p := clustertest.Producer(t, c)
	want := clustertest.Values("before", 20)
	clustertest.Produce(t, p, want...)
	clustertest.RestartAll(t, c, (*brokersim.Node).Kill, (*brokersim.Broker).Kill)
	clustertest.Produce(t, p, "after")
	require.Equal(t, append(want, "after"), clustertest.Consume(t, c, len(want)+1))
	for _, e := range clustertest.Events(t, c) {
		require.NotEqual(t, true, e.Data["unclean"], "%v", e)
	}
}

// All nodes lose power at once. Synced records survive, and unsynced ones may be lost.
func TestWholeClusterLosesPowerOnDisk(t *testing.T) {
	t.Parallel()
	for name, synced := range map[string]bool{"flush.messages=1": true, "flush.messages=9223372036854775807": false} {
		t.Run(name, func(t *testing.T) {
			c := brokertest.Start(t, brokersim.DataDir(t.TempDir()), clustertest.Orders(name))
			p := clustertest.Producer(t, c)
			want := clustertest.Values("before", 20)
			clustertest.Produce(t, p, want...)
			clustertest.RestartAll(t, c, (*brokersim.Node).PowerOff, (*brokersim.Broker).PowerOff)
			if !synced {
				require.Zero(t, c.Partition("orders", 0).HighWatermark, "the worst case: the disk had kept nothing yet")
				want = nil
			}
			after := clustertest.Producer(t, c)
			clustertest.Produce(t, after, "after")
			require.Equal(t, append(want, "after"), clustertest.Consume(t, c, len(want)+1))
		})
	}
}

// Every way to lose one broker, on real files. A wipe is also tried across a
// restart of the whole cluster.
func TestWaysToLoseABrokerOnDisk(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	var want []string
	brokertest.Virtual(t, func(t *testing.T) { // a client waits long for a broker without power
		c := brokertest.Start(t, brokersim.DataDir(dir), clustertest.Orders())
		p := clustertest.Producer(t, c)
		for i, lose := range []func(*brokersim.Broker) error{(*brokersim.Broker).Kill, (*brokersim.Broker).PowerOff, (*brokersim.Broker).Stop} {
			more := clustertest.Values(fmt.Sprint("round ", i), 5)
			clustertest.Produce(t, p, more[:3]...)
			old := c.Leader("orders", 0)
			require.NoError(t, lose(old))
			c.Must(brokersim.NewLeader("orders", 0, old.ID()))
			clustertest.Produce(t, p, more[3:]...)
			want = append(want, more...)
			if i == 1 {
				require.NoError(t, old.Wipe())
			}
			require.NoError(t, old.Start())
			c.Must(brokersim.FullISR())
			c.Must(brokersim.Replicated("orders", 0, int64(len(want))))
		}
		require.NoError(t, c.Broker(2).Kill())
		require.NoError(t, c.Broker(2).Wipe())
	})
	withCluster(t, dir, func(t *testing.T, c *brokertest.C) {
		require.Equal(t, want, clustertest.Consume(t, c, len(want)))
	}, clustertest.Orders())
}

// A coordinator node that loses power loses no data: its database syncs by itself.
func TestCoordinatorNodesOnDisk(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.DataDir(dir), clustertest.Orders(), brokersim.SnapshotEvery(16))
		for round := range 2 {
			active := c.Coordinator().Active()
			require.NoError(t, active.Kill())
			c.Must(brokersim.ActiveCoordinator())
			for i := range 10 {
				c.CreateTopic(fmt.Sprintf("topic-%d-%d", round, i), 1, 1)
			}
			require.NoError(t, active.Start())
			other := c.Coordinator().Node(active.ID()%3 + 1)
			require.NoError(t, other.PowerOff())
			c.Must(brokersim.ActiveCoordinator())
			require.NoError(t, other.Start())
		}
		require.Len(t, c.Snapshot().Partitions, 21)
	})
}

// A disk of real files can have the same faults as one in memory.
func TestDiskFaultsOnRealFiles(t *testing.T) {
	t.Parallel()
	c := brokertest.Start(t, brokersim.DataDir(t.TempDir()), clustertest.Orders())
	p := clustertest.Producer(t, c)
	clustertest.Produce(t, p, "a")
	old := c.Leader("orders", 0)
	slow := old.Disk().Slow(50*time.Millisecond, 0)
	began := time.Now()
	clustertest.Produce(t, p, "b")
	require.Greater(t, time.Since(began), 50*time.Millisecond)
	slow.Heal()

	full := old.Disk().Full()
	clustertest.Produce(t, p, "c")
	require.NotEqual(t, old.ID(), c.Leader("orders", 0).ID())
	full.Heal()
	require.NoError(t, old.Start())
	c.Must(brokersim.FullISR())

	next := c.Leader("orders", 0)
	failing := next.Disk().Fail(syscall.EIO)
	clustertest.Produce(t, p, "d")
	failing.Heal()
	require.NoError(t, next.Start())
	c.Must(brokersim.FullISR())
	require.Equal(t, []string{"a", "b", "c", "d"}, clustertest.Consume(t, c, 4))
}

// Real files work in virtual time, too.
func TestVirtualTimeOnDisk(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.DataDir(dir), clustertest.Orders())
		p := clustertest.Producer(t, c)
		clustertest.Produce(t, p, "a")
		old := c.Leader("orders", 0)
		require.NoError(t, old.PowerOff())
		c.Must(brokersim.NewLeader("orders", 0, old.ID()))
		clustertest.Produce(t, p, "b")
		require.NoError(t, old.Start())
		c.Must(brokersim.FullISR())
		time.Sleep(10 * time.Minute)
		require.Equal(t, []string{"a", "b"}, clustertest.Consume(t, c, 2))
	})
}
