package disks

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/sim/machine"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// A memoryDisk is the disk of a node in a cluster without a data directory.
type memoryDisk interface {
	vfs.FS
	ImitateWindows(report func(error))
	OpenFiles() int
}

func diskOf(n machine.Node) memoryDisk { return machine.Of(n).Disk.(memoryDisk) }

// onWindows runs f on a cluster whose disks follow the rules of Windows. The test fails if a node
// breaks a rule or gives up. The options must create the topic orders.
func onWindows(t *testing.T, f func(t *testing.T, c *brokertest.C), opts ...brokersim.Option) {
	t.Helper()
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, opts...)
		report := func(err error) { t.Error(err) }
		clustertest.RestartAll(t, c,
			func(n *brokersim.Node) error { defer diskOf(n).ImitateWindows(report); return n.Kill() },
			func(b *brokersim.Broker) error { defer diskOf(b).ImitateWindows(report); return b.Kill() })
		f(t, c)
		require.Zero(t, clustertest.Count(t, c, event.BrokerFailed, event.CoordinatorFailed))
	})
}

// has reports whether a directory on a node's disk has a name that begins with prefix.
func has(n machine.Node, dir, prefix string) bool {
	names, _ := diskOf(n).List(dir) // a missing directory has no names
	return strings.Contains("\n"+strings.Join(names, "\n"), "\n"+prefix)
}

// fill writes so many records with one key that a log of small segments gets several segments.
func fill(t *testing.T, cl *kgo.Client) {
	t.Helper()
	value := make([]byte, 300)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value) // so that it cannot be compressed
	for range 40 {
		require.NoError(t, cl.ProduceSync(t.Context(), kgo.KeySliceRecord([]byte("key"), value)).FirstErr())
	}
}

const firstSegment = "00000000000000000000.log"

func TestWindows_CoordinatorNodesTakeSnapshots(t *testing.T) {
	onWindows(t, func(t *testing.T, c *brokertest.C) {
		nodes := c.Coordinator().Nodes()
		require.NoError(t, nodes[2].Kill()) // it falls behind, and is sent a snapshot
		for i := range 30 {
			c.CreateTopic(fmt.Sprint("topic", i), 1, 1)
			time.Sleep(time.Second)
		}
		require.NoError(t, nodes[2].Start())
		for _, n := range nodes {
			c.Eventually("a snapshot", func() bool { return has(n, ".", "snapshot-") })
		}
	}, clustertest.Orders(), brokersim.SnapshotEvery(8))
}

func TestWindows_BrokersCompactAndDeleteSegments(t *testing.T) {
	onWindows(t, func(t *testing.T, c *brokertest.C) {
		cl := clustertest.Producer(t, c)
		for range 2 { // the second compaction replaces the files of the first one
			fill(t, cl)
			time.Sleep(2 * time.Second)
			require.Less(t, len(clustertest.RemainingRecords(t, c)), 20)
		}
		time.Sleep(20 * time.Second)
		for _, b := range c.Brokers() {
			require.False(t, has(b, "orders-0", firstSegment), "retention has removed it")
		}
	}, brokersim.BrokerConfig("log.cleaner.backoff.ms=500", "log.retention.check.interval.ms=5000"),
		clustertest.SmallSegments("cleanup.policy=compact,delete", "min.cleanable.dirty.ratio=0.01", "retention.ms=10000"))
}

func TestWindows_AFollowerTruncatesItsLog(t *testing.T) {
	onWindows(t, func(t *testing.T, c *brokertest.C) {
		leader, followers := c.Leader("orders", 0), c.Followers("orders", 0)
		for _, b := range followers {
			require.NoError(t, b.Kill())
		}
		fill(t, clustertest.Producer(t, c, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite()))
		require.NoError(t, leader.Kill())
		require.NoError(t, followers[0].Start())
		c.Must(brokersim.HasLeader("orders", 0))
		require.NoError(t, leader.Start())
		require.NoError(t, followers[1].Start())
		c.Must(brokersim.FullISR())
		require.Empty(t, clustertest.RemainingRecords(t, c))
	}, clustertest.SmallSegments("unclean.leader.election.enable=true"))
}

func TestWindows_BrokersRemoveLogs(t *testing.T) {
	onWindows(t, func(t *testing.T, c *brokertest.C) {
		cl := clustertest.Producer(t, c)
		admin := kadm.NewClient(cl)
		fill(t, cl)
		var upTo kadm.Offsets
		upTo.AddOffset("orders", 0, 30, -1)
		_, err := admin.DeleteRecords(t.Context(), upTo)
		require.NoError(t, err)
		c.Eventually("the removal of a segment", func() bool { return !has(c.Broker(1), "orders-0", firstSegment) })

		var move kadm.AlterPartitionAssignmentsReq
		move.Assign("orders", 0, []int32{1, 2})
		_, err = admin.AlterPartitionAssignments(t.Context(), move)
		require.NoError(t, err)
		c.Eventually("the removal of a replica", func() bool { return !has(c.Broker(3), ".", "orders-0") })

		require.NoError(t, c.Broker(2).Kill()) // it removes the log when it starts
		_, err = admin.DeleteTopic(t.Context(), "orders")
		require.NoError(t, err)
		require.NoError(t, c.Broker(2).Start())
		for _, b := range c.Brokers() {
			c.Eventually("the removal of the topic", func() bool { return !has(b, ".", "orders-0") })
		}
	}, brokersim.BrokerConfig("log.retention.check.interval.ms=1000"), clustertest.SmallSegments())
}

// In a data directory, PowerOff and Wipe rename and remove files, and so does the next incarnation.
// So a node must have closed every file, however it has ended.
func TestWindows_NodesCloseEveryFile(t *testing.T) {
	onWindows(t, func(t *testing.T, c *brokertest.C) {
		cl := clustertest.Producer(t, c)
		b, n := c.Followers("orders", 0)[0], c.Coordinator().Nodes()[2]
		for i, end := range []func() error{b.Kill, b.PowerOff, b.Stop, b.PowerOff} {
			fill(t, cl)
			require.NoError(t, end())
			require.Zero(t, diskOf(b).OpenFiles())
			if i == 3 {
				require.NoError(t, b.Wipe())
			}
			require.NoError(t, b.Start())
			c.Must(brokersim.FullISR())
		}
		for _, end := range []func() error{n.Kill, n.PowerOff} {
			require.NoError(t, end())
			require.Zero(t, diskOf(n).OpenFiles())
			require.NoError(t, n.Start())
		}
	}, brokersim.BrokerConfig("log.cleaner.backoff.ms=100"), clustertest.SmallSegments("cleanup.policy=compact"))
}

// A topic may have the name of a deleted one in another case. Its log needs the same directory, which
// the broker has not removed yet, or has found when it started.
func TestWindows_ATopicFollowsADeletedOneThatDiffersInCase(t *testing.T) {
	onWindows(t, func(t *testing.T, c *brokertest.C) {
		cl := clustertest.Producer(t, c)
		clustertest.Produce(t, cl, "old")
		down := c.Followers("orders", 0)[0]
		require.NoError(t, down.Kill())
		_, err := kadm.NewClient(cl).DeleteTopic(t.Context(), "orders")
		require.NoError(t, err)
		c.CreateTopic("Orders", 1, 3)
		require.NoError(t, down.Start())
		c.Must(brokersim.FullISR())
		r, err := cl.ProduceSync(t.Context(), &kgo.Record{Topic: "Orders"}).First()
		require.NoError(t, err)
		require.Zero(t, r.Offset)
		time.Sleep(10 * time.Second) // a delayed removal must not delete the new log
		for _, b := range c.Brokers() {
			require.True(t, has(b, ".", "Orders-0/"))
		}
	}, clustertest.Orders())
}
