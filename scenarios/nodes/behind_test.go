package nodes

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// A broker that has missed hundreds of metadata changes catches up from a snapshot, and so does a coordinator node.
func TestFarBehindNodesAreFedBySnapshot(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.SnapshotEvery(64), brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		l := clustertest.StartLoad(t, c)
		away, node := c.Broker(3), c.Coordinator().Nodes()[2]
		require.NoError(t, away.Kill())
		require.NoError(t, node.Kill())
		c.Must(brokersim.ActiveCoordinator())
		admin := kadm.NewClient(clustertest.Client(t, c))
		for i := range 100 {
			name := "topic-" + string(rune('a'+i%26)) + string(rune('a'+i/26))
			made, err := admin.CreateTopic(t.Context(), 3, 1, nil, name)
			require.NoError(t, err)
			require.NoError(t, made.Err)
			if i%2 == 0 {
				_, err = admin.DeleteTopic(t.Context(), name)
				require.NoError(t, err)
			}
		}
		time.Sleep(5 * time.Second)                 // snapshots are taken
		for _, n := range c.Coordinator().Nodes() { // so that what they had in memory is gone, too
			if n.Process().Up() {
				require.NoError(t, n.Kill())
				require.NoError(t, n.Start())
				c.Must(brokersim.ActiveCoordinator())
			}
		}
		var snapshots []func() int64
		for _, n := range c.Coordinator().Nodes() {
			asked, stop := clustertest.CountRequests(c, brokersim.B(away.ID()), brokersim.Q(n.ID()), kmsg.FetchSnapshot)
			defer stop()
			snapshots = append(snapshots, asked.Load)
		}
		require.NoError(t, away.Start())
		require.NoError(t, node.Start())
		c.Must(brokersim.FullISR())
		require.Positive(t, snapshots[0]()+snapshots[1]()+snapshots[2](), "it asked for the whole image")
		c.Must(func(s brokersim.Snapshot) (bool, string) {
			b, _ := s.Broker(away.ID())
			i := slices.IndexFunc(s.Quorum.Nodes, func(n brokersim.NodeState) bool { return n.Name == node.Name() })
			return b.Offset == s.Offset && s.Quorum.Nodes[i].Offset == s.Offset, "both nodes to apply the whole metadata log"
		})
		l.Stop()
		require.Empty(t, l.Failed)
		l.RequireAckedKept(t)
		require.Len(t, c.Snapshot().Partitions, 1+50*3)
	})
}

// A topic is deleted and created again under the same name while a broker is down. The log on that broker's disk belongs
// to the old topic, and is never served.
func TestRecreatedTopicIsAnotherTopic(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		p := clustertest.Producer(t, c)
		clustertest.Produce(t, p, "old-1", "old-2", "old-3")
		c.Must(brokersim.Replicated("orders", 0, 3))
		away := c.Leader("orders", 0)
		require.NoError(t, away.Kill())
		c.Must(brokersim.NewLeader("orders", 0, away.ID()))
		admin := kadm.NewClient(clustertest.Client(t, c))
		_, err := admin.DeleteTopic(t.Context(), "orders")
		require.NoError(t, err)
		c.Must(func(s brokersim.Snapshot) (bool, string) { return len(s.Partitions) == 0, "the topic to be gone" })
		made, err := admin.CreateTopic(t.Context(), 1, 3, nil, "orders")
		require.NoError(t, err)
		require.NoError(t, made.Err)
		c.Must(clustertest.MetadataPropagated) // kgo gives up on a topic if it first sees the old topic id
		fresh := clustertest.Producer(t, c)
		clustertest.Produce(t, fresh, "new-1")
		require.NoError(t, away.Start())
		c.Must(brokersim.FullISR())
		c.Must(brokersim.Replicated("orders", 0, 1))
		require.Equal(t, []string{"new-1"}, clustertest.Consume(t, c, 1))
		r, ok := c.Partition("orders", 0).Replica(away.ID())
		require.True(t, ok)
		require.Equal(t, int64(1), r.LEO, "three old orders are no part of it")
		require.Zero(t, clustertest.Count(t, c, event.LogTruncated), "the old log is deleted, not truncated")
	})
}
