package nodes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// others returns the network endpoints of all nodes except b. The clients' endpoint is not included.
func others(c *brokertest.C, b *brokersim.Broker) (all []brokersim.End) {
	for _, other := range c.Brokers() {
		if other.ID() != b.ID() {
			all = append(all, brokersim.B(other.ID()))
		}
	}
	for _, n := range c.Coordinator().Nodes() {
		all = append(all, brokersim.Q(n.ID()))
	}
	return all
}

// A leader that can only send to other nodes, or only receive from them, does not
// lead for long. Clients still reach it, and what it acks in the meantime is kept.
func TestOneWayCutsOfALeader(t *testing.T) {
	for name, cut := range map[string]func(c *brokertest.C, b *brokersim.Broker) *brokersim.Fault{
		"sends, does not receive": func(c *brokertest.C, b *brokersim.Broker) *brokersim.Fault {
			return c.Net().OneWay(others(c, b), []brokersim.End{brokersim.B(b.ID())})
		},
		"receives, does not send": func(c *brokertest.C, b *brokersim.Broker) *brokersim.Fault {
			return c.Net().OneWay([]brokersim.End{brokersim.B(b.ID())}, others(c, b))
		},
	} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
				l := clustertest.StartLoad(t, c)
				for range 3 {
					old := c.Leader("orders", 0)
					began := time.Now()
					f := cut(c, old)
					require.NoError(t, f.Err())
					c.Must(brokersim.NewLeader("orders", 0, old.ID()))
					// A heartbeat whose response is lost still keeps the broker's session alive, but only until the
					// broker, which receives no metadata, has fallen too far behind.
					require.Less(t, time.Since(began), 5*time.Second)
					time.Sleep(2 * time.Second)
					f.Heal()
					c.Must(brokersim.FullISR())
				}
				l.Stop()
				require.Empty(t, l.Failed)
				require.Empty(t, clustertest.UncleanElections(t, c))
				l.RequireAckedKept(t)
			})
		})
	}
}

// A leader that reaches the coordinator but none of its followers keeps the leadership.
// With min ISR 2 it can commit nothing more: the ISR shrinks to the leader alone, and
// produce requests are refused, not lost. Once the cut is healed, everything continues.
func TestLeaderCutFromItsFollowers(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		l := clustertest.StartLoad(t, c)
		leader := c.Leader("orders", 0)
		var followers []brokersim.End
		for _, f := range c.Followers("orders", 0) {
			followers = append(followers, brokersim.B(f.ID()))
		}
		cut := c.Net().Cut([]brokersim.End{brokersim.B(leader.ID())}, followers)
		c.Must(brokersim.ISR("orders", 0, leader.ID()))
		p := c.Partition("orders", 0)
		require.Equal(t, leader.ID(), p.Leader)
		require.Len(t, p.ELR, 2, "they have everything that is committed")
		time.Sleep(5 * time.Second)
		require.Equal(t, p.HighWatermark, c.Partition("orders", 0).HighWatermark, "it stands still")
		once := clustertest.Producer(t, c, kgo.RecordRetries(0), kgo.DisableIdempotentWrite())
		require.ErrorIs(t, once.ProduceSync(t.Context(), kgo.StringRecord("refused")).FirstErr(), kerr.NotEnoughReplicas)
		cut.Heal()
		c.Must(brokersim.FullISR())
		require.Empty(t, c.Partition("orders", 0).ELR)
		l.Stop()
		l.RequireAckedKept(t)
		require.Equal(t, int32(0), c.Partition("orders", 0).LeaderEpoch)
	})
}

// Clients that cannot reach the leader wait. The cluster itself is not affected.
func TestClientsCutFromTheLeader(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		l := clustertest.StartLoad(t, c)
		leader := c.Leader("orders", 0)
		cut := c.Net().Cut([]brokersim.End{brokersim.B(leader.ID())}, []brokersim.End{brokersim.Clients})
		time.Sleep(10 * time.Second)
		c.Must(brokersim.FullISR())
		require.Equal(t, leader.ID(), c.Leader("orders", 0).ID())
		cut.Heal()
		l.Stop()
		require.Empty(t, l.Failed)
		require.GreaterOrEqual(t, l.Slowest, 9*time.Second)
		l.RequireAckedKept(t)
	})
}

// A follower that is cut off delays producers for a moment, then it is out of
// the ISR. When it is back, it catches up and joins the ISR again.
func TestIsolatedFollower(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		l := clustertest.StartLoad(t, c)
		leader, lost := c.Leader("orders", 0), c.Followers("orders", 0)[0]
		f := lost.Isolate()
		c.Must(brokersim.NotInISR("orders", 0, lost.ID()))
		time.Sleep(2 * time.Second)
		require.Equal(t, leader.ID(), c.Leader("orders", 0).ID(), "nobody else was hurt")
		f.Heal()
		c.Must(brokersim.FullISR())
		l.Stop()
		require.Less(t, l.Slowest, 1500*time.Millisecond)
		l.RequireAckedKept(t)
		c.Must(brokersim.Replicated("orders", 0, int64(len(l.Acked))))
	})
}

// A leader that was paused for longer than its session timeout resumes and believes that it still leads. It acknowledges
// no record that it accepts then, and rejoins as a follower.
func TestPausedLeaderComesBack(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		l := clustertest.StartLoad(t, c)
		for range 3 {
			old := c.Leader("orders", 0)
			epoch := c.Partition("orders", 0).LeaderEpoch
			old.Pause()
			c.Must(brokersim.NewLeader("orders", 0, old.ID()))
			time.Sleep(3 * time.Second)
			old.Resume()
			c.Must(brokersim.FullISR())
			p := c.Partition("orders", 0)
			require.Greater(t, p.LeaderEpoch, epoch)
			r, ok := p.Replica(old.ID())
			require.True(t, ok)
			require.False(t, r.Leads)
			require.Equal(t, p.LeaderEpoch, r.LeaderEpoch)
		}
		l.Stop()
		require.Empty(t, l.Failed)
		l.RequireAckedKept(t)
	})
}
