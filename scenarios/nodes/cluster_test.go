package nodes

import (
	"context"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

func TestStart_WorksWithoutOptions(t *testing.T) {
	c := brokertest.Start(t)
	s := c.Snapshot()
	require.Len(t, s.Brokers, 3)
	require.Len(t, s.Quorum.Nodes, 3)
	require.NotEmpty(t, s.Quorum.Active)
	require.Len(t, c.Addrs(), 3)
}

// When a leader dies, another broker takes over and no record is lost.
func TestFailover(t *testing.T) {
	c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
	p := clustertest.Producer(t, c, kgo.RequiredAcks(kgo.AllISRAcks()))
	clustertest.Produce(t, p, "before")

	old := c.Leader("orders", 0)
	require.NoError(t, old.Kill())
	c.Must(brokersim.NewLeader("orders", 0, old.ID()))

	clustertest.Produce(t, p, "after")
	require.NoError(t, old.Start())
	c.Must(brokersim.FullISR())
	c.Must(brokersim.Replicated("orders", 0, 2))
	c.CheckInvariants()
	require.Equal(t, []string{"before", "after"}, clustertest.Consume(t, c, 2))
}

// An isolated leader is replaced, and later truncates its log to match the new leader's.
func TestZombieLeader(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		p := clustertest.Producer(t, c, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
		clustertest.Produce(t, p, "shared")
		c.Must(brokersim.Replicated("orders", 0, 1))

		zombie := c.Leader("orders", 0)
		cut := zombie.Isolate()
		clustertest.Produce(t, p, "only the zombie has this") // it still believes that it leads, and its client believes it
		c.Must(brokersim.NewLeader("orders", 0, zombie.ID()))
		c.CheckInvariants()
		cut.Heal()
		c.Must(brokersim.FullISR())

		after := clustertest.Producer(t, c)
		clustertest.Produce(t, after, "committed")
		c.Must(brokersim.Replicated("orders", 0, 2))
		r := c.Partition("orders", 0)
		require.GreaterOrEqual(t, r.LeaderEpoch, int32(1))
		for _, replica := range r.Replicas {
			require.Equal(t, int64(2), replica.LEO)
		}
		require.Equal(t, []string{"shared", "committed"}, clustertest.Consume(t, c, 2))
	})
}

// A slow follower leaves the ISR after Kafka's default lag limit of 30 s, in virtual time.
func TestSlowFollowerLeavesISR(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3), brokersim.BrokerConfig("replica.lag.time.max.ms=30000"))
		p := clustertest.Producer(t, c)
		slow := c.Followers("orders", 0)[0]
		slow.Disk().Slow(45*time.Second, 0)
		p.Produce(t.Context(), kgo.StringRecord("x"), nil)
		time.Sleep(29 * time.Second)
		require.Len(t, c.Partition("orders", 0).ISR, 3, "the lag limit has not passed yet")
		c.Must(brokersim.NotInISR("orders", 0, slow.ID()))
		c.Must(brokersim.Committed("orders", 0, 1))
		time.Sleep(10 * time.Minute)
		c.Must(brokersim.FullISR())
	})
}

// BenchmarkProduceAcksAll measures the cost of producing with acks=all.
func BenchmarkProduceAcksAll(b *testing.B) {
	c := brokertest.Start(b, brokersim.Topic("orders", 6, 3))
	p := clustertest.Producer(b, c)
	rec := make([]byte, 1024)
	b.SetBytes(1000 * int64(len(rec)))
	for b.Loop() { // one op = 1000 records, acked by every in-sync replica
		for range 1000 {
			p.Produce(context.Background(), &kgo.Record{Value: rec}, nil)
		}
		if err := p.Flush(context.Background()); err != nil {
			b.Fatal(err)
		}
	}
}

func TestCreateTopicLater(t *testing.T) {
	c := brokertest.Start(t)
	c.CreateTopic("orders", 3, 2, "min.insync.replicas=2")
	p := clustertest.Producer(t, c)
	clustertest.Produce(t, p, "one")
	err := c.Cluster.CreateTopic("orders", 1, 1)
	require.ErrorContains(t, err, "TOPIC_ALREADY_EXISTS")
	require.ErrorContains(t, c.Cluster.CreateTopic("orders", 1, 4), "start more brokers")
}

// CreateTopic tries other brokers if one is unreachable. A retry must not hide TOPIC_ALREADY_EXISTS for a topic
// that existed before the call.
func TestCreateTopic_SucceedsDespiteBrokenBroker(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		for topic, fault := range map[string]func() *brokersim.Fault{
			"isolated": c.Broker(1).Isolate,
			"mute": func() *brokersim.Fault {
				return c.Net().Cut([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.B(1)})
			},
		} {
			f := fault()
			began := time.Now()
			require.NoError(t, c.Cluster.CreateTopic(topic, 1, 2))
			require.Less(t, time.Since(began), 5*time.Second)
			f.Heal()
		}
		for _, b := range c.Brokers() {
			require.NoError(t, b.Kill())
			time.AfterFunc(time.Second, func() { b.Start() })
		}
		require.NoError(t, c.Cluster.CreateTopic("later", 1, 2), "it waits until a broker runs")
		c.Broker(1).FailNext(kmsg.CreateTopics.Int16(), kerr.NotController, 1)
		require.ErrorIs(t, c.Cluster.CreateTopic("orders", 8, 1), kerr.TopicAlreadyExists)
	})
}

// Start returns before the broker is back in the cluster, and until then nothing can be placed on it.
func TestCreateTopicWaitsForABrokerThatIsStarting(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1))
		require.NoError(t, c.Broker(1).Stop())
		late := c.Net().Intercept([]brokersim.End{brokersim.B(1)}, []brokersim.End{brokersim.Q(1)}, kmsg.BrokerHeartbeat.Int16(), brokersim.HoldRequest)
		time.AfterFunc(300*time.Millisecond, late.Heal)
		require.NoError(t, c.Broker(1).Start())
		require.NoError(t, c.Cluster.CreateTopic("orders", 1, 1))
	})
}

func TestTakenPortIsOneClearError(t *testing.T) {
	c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1))
	_, text, err := net.SplitHostPort(c.Addrs()[0])
	require.NoError(t, err)
	port, err := strconv.Atoi(text)
	require.NoError(t, err)
	again, err := brokersim.New(t.Context(), brokersim.Ports(port))
	require.Nil(t, again)
	require.ErrorContains(t, err, "is taken: stop the program that uses it, or choose other ports with Ports")
}

func TestCloseIsRepeatableAndLaterCallsFail(t *testing.T) {
	c, err := brokersim.New(t.Context(), brokersim.Topic("orders", 1, 3))
	require.NoError(t, err)
	require.NoError(t, c.Close())
	require.NoError(t, c.Close())
	require.Empty(t, c.Goroutines())
	require.ErrorIs(t, c.Wait(t.Context(), brokersim.NoLeader("orders", 9)), brokersim.ErrClosed)
	require.Error(t, c.Broker(1).Start())
	require.Error(t, c.CreateTopic("late", 1, 1))
	for range c.Events(t.Context(), c.Snapshot().Seq) {
		t.Fatal("a closed cluster must yield no events")
	}
}
