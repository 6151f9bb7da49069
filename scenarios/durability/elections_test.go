package durability

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// A broker that lost its disk fetches everything again. Until it has everything,
// it is in no ISR and leads nothing, even when no other broker is left to lead.
func TestAnEmptyDiskNeitherLeadsNorJoins(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		l := clustertest.StartLoad(t, c)
		time.Sleep(300 * time.Millisecond)
		l.Stop()
		acked := int64(len(l.Acked))
		empty := c.Leader("orders", 0)
		require.NoError(t, empty.Kill())
		require.NoError(t, empty.Wipe())
		c.Must(brokersim.NewLeader("orders", 0, empty.ID()))

		// It comes back, and can reach the coordinator but not the other brokers.
		var rest []brokersim.End
		for _, b := range c.Brokers() {
			if b.ID() != empty.ID() {
				rest = append(rest, brokersim.B(b.ID()))
			}
		}
		cut := c.Net().Cut([]brokersim.End{brokersim.B(empty.ID())}, rest)
		require.NoError(t, empty.Start())
		c.Must(brokersim.Registered(empty.ID(), brokersim.Unfenced))
		time.Sleep(3 * time.Second)
		p := c.Partition("orders", 0)
		require.NotContains(t, p.ISR, empty.ID())
		require.NotContains(t, p.ELR, empty.ID())

		// The others die. No leader is better than one with an empty disk.
		for _, b := range c.Brokers() {
			if b.ID() != empty.ID() {
				require.NoError(t, b.Kill())
			}
		}
		c.Must(brokersim.NoLeader("orders", 0))
		time.Sleep(10 * time.Second)
		require.Equal(t, int32(-1), c.Partition("orders", 0).Leader)
		for _, b := range c.Brokers() {
			if !b.Process().Up() {
				require.NoError(t, b.Start())
			}
		}
		c.Must(brokersim.NewLeader("orders", 0, empty.ID()))
		cut.Heal()

		joined := awaitISRJoin(t, c, empty.ID())
		require.GreaterOrEqual(t, joined.LEO, acked, "it had everything when it joined")
		c.Must(brokersim.FullISR())
		c.Must(brokersim.Replicated("orders", 0, acked))
		require.Empty(t, clustertest.UncleanElections(t, c))
		l.RequireAckedKept(t)
	})
}

// awaitISRJoin waits until a replica is in the ISR, and returns its state at that point.
func awaitISRJoin(t *testing.T, c *brokertest.C, id int32) (r brokersim.ReplicaState) {
	c.Must(brokersim.InISR("orders", 0, id))
	r, ok := c.Partition("orders", 0).Replica(id)
	require.True(t, ok)
	return r
}

// All brokers lose power at once, with nothing synced. The last known leader leads
// with what it still has. The election reports that records may be lost, and all
// replicas agree afterwards. A topic that syncs before it acks loses nothing.
func TestPowerFailureOfAllBrokers(t *testing.T) {
	for name, safe := range map[string]bool{"unsynced": false, "flush.messages=1": true} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				configs := []string{"min.insync.replicas=2"}
				if safe {
					configs = append(configs, name)
				}
				c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, configs...))
				l := clustertest.StartLoad(t, c)
				time.Sleep(300 * time.Millisecond)
				l.Stop()
				for _, b := range c.Brokers() {
					require.NoError(t, b.PowerOff())
				}
				c.Must(brokersim.NoLeader("orders", 0))
				for _, b := range c.Brokers() {
					require.NoError(t, b.Start())
				}
				c.Must(brokersim.FullISR())
				require.NotEmpty(t, clustertest.UncleanElections(t, c), "a possible loss is reported")
				if safe {
					l.RequireAckedKept(t)
				} else {
					end := c.Partition("orders", 0).Replicas[0].LEO
					require.LessOrEqual(t, end, int64(len(l.Acked)))
					c.Must(brokersim.Replicated("orders", 0, end))
					if end > 0 {
						require.Equal(t, l.Acked[:end], clustertest.Consume(t, c, int(end)), "what is left is the beginning")
					}
				}
				clustertest.Produce(t, clustertest.Producer(t, c), "after")
			})
		})
	}
}

// Two of three brokers lose power, the first of them while it is behind anyway,
// and the third is killed. Min ISR 2 survives that: the killed broker has
// everything that was acked and leads, though the others come back first.
func TestELRElectionAfterTwoPowerLosses(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		l := clustertest.StartLoad(t, c)
		time.Sleep(100 * time.Millisecond)
		leader, followers := c.Leader("orders", 0), c.Followers("orders", 0)
		first, second := followers[0], followers[1]
		require.NoError(t, first.PowerOff()) // it loses what it had, and is behind anyway
		c.Must(brokersim.NotInISR("orders", 0, first.ID()))
		time.Sleep(100 * time.Millisecond)
		l.Stop()
		require.NoError(t, second.Kill()) // it keeps what it wrote
		c.Must(brokersim.ISR("orders", 0, leader.ID()))
		require.Equal(t, []int32{second.ID()}, c.Partition("orders", 0).ELR)
		require.NoError(t, leader.PowerOff())
		c.Must(brokersim.NoLeader("orders", 0))

		require.NoError(t, leader.Start()) // it led last, and it lost everything
		require.NoError(t, first.Start())
		c.Must(brokersim.Registered(leader.ID(), brokersim.Unfenced))
		c.Must(brokersim.Registered(first.ID(), brokersim.Unfenced))
		time.Sleep(5 * time.Second)
		p := c.Partition("orders", 0)
		require.Equal(t, int32(-1), p.Leader, "neither may lead")
		require.Equal(t, []int32{second.ID()}, p.ELR)

		require.NoError(t, second.Start())
		c.Must(brokersim.LedBy("orders", 0, second.ID()))
		c.Must(brokersim.FullISR())
		require.Empty(t, clustertest.UncleanElections(t, c))
		l.RequireAckedKept(t)
	})
}

// The only replica loses power, so it may have lost records. No other broker has more, so it is elected as the last
// known leader, and the election is reported as unclean.
func TestLastKnownLeader(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 1))
		p := clustertest.Producer(t, c)
		clustertest.Produce(t, p, "a")
		only := c.Leader("orders", 0)
		require.NoError(t, only.PowerOff())
		c.Must(brokersim.NoLeader("orders", 0))
		require.Equal(t, only.ID(), c.Partition("orders", 0).LastKnownLeader)
		require.NoError(t, only.Start())
		c.Must(brokersim.LedBy("orders", 0, only.ID()))
		lossy := clustertest.UncleanElections(t, c)
		require.Len(t, lossy, 1)
		require.Contains(t, lossy[0].Data["why"], "last known leader")
		require.Contains(t, event.Narrate(lossy[0]), "lost")
		state := c.Partition("orders", 0)
		require.Equal(t, int32(-1), state.LastKnownLeader)
		require.Equal(t, []int32{only.ID()}, state.ISR)
	})
}

// With unclean.leader.election.enable, a replica that is behind may lead when no
// other one can. The election reports that records are lost by that.
func TestUncleanElectionWhenEnabled(t *testing.T) {
	for name, config := range map[string][]string{"off": nil, "on": {"unclean.leader.election.enable=true"}} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				c := brokertest.Start(t, brokersim.Topic("orders", 1, 2, config...))
				p := clustertest.Producer(t, c)
				clustertest.Produce(t, p, "both")
				c.Must(brokersim.Replicated("orders", 0, 1))
				leader, behind := c.Leader("orders", 0), c.Followers("orders", 0)[0]
				require.NoError(t, behind.Kill())
				c.Must(brokersim.ISR("orders", 0, leader.ID()))
				clustertest.Produce(t, p, "leader only")
				require.NoError(t, leader.Kill())
				c.Must(brokersim.NoLeader("orders", 0))
				require.NoError(t, behind.Start())
				if config == nil {
					time.Sleep(10 * time.Second)
					c.Must(brokersim.NoLeader("orders", 0))
					// A client that asks for an unclean election gets one all the same.
					res, err := kadm.NewClient(p).ElectLeaders(t.Context(), kadm.ElectLiveReplica, nil)
					require.NoError(t, err)
					require.NoError(t, res["orders"][0].Err)
				}
				c.Must(brokersim.LedBy("orders", 0, behind.ID()))
				lossy := clustertest.UncleanElections(t, c)
				require.Len(t, lossy, 1)
				require.EqualValues(t, behind.ID(), lossy[0].Data["leader"])
				require.Contains(t, event.Narrate(lossy[0]), "lost")

				require.NoError(t, leader.Start())
				c.Must(brokersim.FullISR())
				require.False(t, c.Partition("orders", 0).Recovering)
				clustertest.Produce(t, p, "anew")
				c.Must(brokersim.Replicated("orders", 0, 2))
				require.Equal(t, []string{"both", "anew"}, clustertest.Consume(t, c, 2))
				require.NotZero(t, clustertest.Count(t, c, event.LogTruncated), "the old leader gave up what was lost")
			})
		})
	}
}
