package nodes

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// A snapshot of a partition that has been through several failures, checked field by field.
func TestSnapshotShowsEverything(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Racks("a", "b", "c"), brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		p := clustertest.Producer(t, c)
		clustertest.Produce(t, p, "a", "b")
		c.Must(brokersim.Replicated("orders", 0, 2))
		first := c.Leader("orders", 0)
		require.NoError(t, first.Kill())
		c.Must(brokersim.NewLeader("orders", 0, first.ID()))
		clustertest.Produce(t, p, "c")
		second := c.Followers("orders", 0)
		other := second[0]
		if other.ID() == first.ID() {
			other = second[1]
		}
		c.Must(brokersim.Committed("orders", 0, 3))
		require.NoError(t, other.Kill())
		leader := c.Leader("orders", 0)
		c.Must(brokersim.ISR("orders", 0, leader.ID()))
		one := clustertest.Producer(t, c, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
		clustertest.Produce(t, one, "only here")
		f := leader.Disk().Slow(time.Millisecond, 0)
		time.Sleep(time.Second)

		s := c.Snapshot()
		require.Equal(t, time.Now(), s.Time)
		require.Equal(t, []brokersim.FaultState{{ID: s.Faults[0].ID, What: f.String(), From: s.Time.Add(-time.Second)}}, s.Faults)
		require.Positive(t, s.Seq)
		part := s.Partitions[0]
		require.Equal(t, leader.ID(), part.Leader)
		require.Equal(t, int32(1), part.LeaderEpoch)
		require.GreaterOrEqual(t, part.PartitionEpoch, int32(2))
		require.Len(t, part.Assigned, 3)
		require.Equal(t, []int32{leader.ID()}, part.ISR)
		require.Equal(t, []int32{other.ID()}, part.ELR)
		require.Equal(t, int32(-1), part.LastKnownLeader)
		require.Equal(t, 2, part.MinISR)
		require.Equal(t, int64(3), part.HighWatermark, "below min ISR it stands still")
		require.Equal(t, []int32{leader.ID()}, part.MaximalISR)
		require.Len(t, part.Replicas, 1, "two brokers are down")
		r := part.Replicas[0]
		require.Equal(t, brokersim.ReplicaState{
			Broker: leader.ID(), LogStart: 0, LEO: 4, HW: 3, LSO: 3, Leads: true, LeaderEpoch: 1, InSync: true,
			EpochStarts: []brokersim.EpochStart{{Epoch: 0, Offset: 0}, {Epoch: 1, Offset: 2}},
			KnownLEO:    r.KnownLEO, LastCaughtUp: r.LastCaughtUp,
		}, r)
		for _, b := range s.Brokers {
			require.Equal(t, string('a'+b.ID-1), b.Rack)
			want := brokersim.BrokerState{ID: b.ID, Rack: b.Rack, Process: brokersim.Killed, Registration: brokersim.Fenced, Epoch: b.Epoch, Offset: -1}
			if b.ID == leader.ID() {
				want.Process, want.Registration, want.Offset = brokersim.Running, brokersim.Unfenced, s.Offset
			}
			require.Equal(t, want, b)
		}
		require.Equal(t, c.Coordinator().Active().Name(), s.Quorum.Active)
		require.Positive(t, s.Quorum.Epoch)

		var dump bytes.Buffer
		c.Dump(&dump)
		for _, want := range []string{leader.Name(), "killed", "fenced", "ELR [" + other.Name()[len("broker-"):] + "]", "0@0 1@2", "LEO 4", "HW 3", f.String()} {
			require.Contains(t, dump.String(), want)
		}
		require.NoError(t, other.Start())
		require.NoError(t, first.Start())
		c.Must(brokersim.FullISR())
		time.Sleep(time.Second)
		for _, r := range c.Partition("orders", 0).Replicas {
			require.Equal(t, int64(4), r.LEO)
			if !r.Leads {
				require.Equal(t, int64(4), r.KnownLEO)
				require.WithinRange(t, r.LastCaughtUp, s.Time, time.Now(), "since it was started")
			}
		}
	})
}

// Every event in an eventful life of a cluster can be narrated, and an event
// that has a cause names one that came before it.
func TestEverythingIsNarrated(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		l := clustertest.StartLoad(t, c)
		for _, fault := range []struct{ lose, back func(*brokersim.Broker) }{
			{func(b *brokersim.Broker) { b.Kill() }, func(b *brokersim.Broker) { b.Start() }},
			{func(b *brokersim.Broker) { b.PowerOff() }, func(b *brokersim.Broker) { b.Start() }},
			{(*brokersim.Broker).Pause, (*brokersim.Broker).Resume},
			{func(b *brokersim.Broker) { b.Isolate() }, func(*brokersim.Broker) { c.Heal() }},
		} {
			old := c.Leader("orders", 0)
			fault.lose(old)
			c.Must(brokersim.NewLeader("orders", 0, old.ID()))
			fault.back(old)
			c.Must(brokersim.FullISR())
		}
		l.Stop()
		l.RequireAckedKept(t)
		effects := map[event.Kind]int{}
		last := c.Snapshot().Seq
		for e := range c.Events(t.Context(), 0) {
			require.Less(t, e.Cause, e.Seq)
			words := event.Narrate(e)
			require.NotEmpty(t, words, "%+v", e)
			require.NotContains(t, words, "%!", "%+v", e)
			require.NotContains(t, words, "<nil>", "%+v", e)
			if e.Cause != 0 {
				effects[e.Kind]++
			}
			if e.Seq >= last {
				break
			}
		}
		for _, kind := range []event.Kind{event.BrokerGone, event.SessionExpired, event.BrokerFenced, event.LeaderElected, event.ISRShrunk, event.EpochStarted} {
			require.NotZero(t, effects[kind], "no %s names its cause", kind)
		}
	})
}

// Messages between nodes can be intercepted by name: without AlterPartition no
// replica joins an ISR.
func TestInterceptBetweenNodes(t *testing.T) {
	for name, act := range map[string]brokersim.Action{
		"request dropped": brokersim.DropRequest, "refused": brokersim.Answer(kerr.NotController),
	} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
				brokers := []brokersim.End{brokersim.B(1), brokersim.B(2), brokersim.B(3)}
				nodes := []brokersim.End{brokersim.Q(1), brokersim.Q(2), brokersim.Q(3)}
				f := c.Net().Intercept(brokers, nodes, kmsg.AlterPartition.Int16(), act)
				away := c.Followers("orders", 0)[0]
				require.NoError(t, away.Kill())
				c.Must(brokersim.NotInISR("orders", 0, away.ID()) /* fencing needs no AlterPartition */)
				require.NoError(t, away.Start())
				c.Must(brokersim.Registered(away.ID(), brokersim.Unfenced))
				time.Sleep(10 * time.Second)
				require.NotContains(t, c.Partition("orders", 0).ISR, away.ID())
				require.Contains(t, c.Partition("orders", 0).MaximalISR, away.ID(), "it is proposed, and waited for")
				f.Heal()
				c.Must(brokersim.FullISR())
			})
		})
	}
}

// A request that the Answer action fails never reaches the broker, so it has no effect.
func TestAnswer_RequestHasNoEffect(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		var all []brokersim.End
		for _, b := range c.Brokers() {
			all = append(all, brokersim.B(b.ID()))
		}
		clients := []brokersim.End{brokersim.Clients}
		f := c.Net().Intercept(clients, all, kmsg.CreateTopics.Int16(), brokersim.Answer(kerr.PolicyViolation))
		admin := kadm.NewClient(clustertest.Client(t, c))
		made, err := admin.CreateTopic(t.Context(), 1, 1, nil, "bills")
		if err == nil {
			err = made.Err
		}
		require.ErrorIs(t, err, kerr.PolicyViolation)
		require.Len(t, c.Snapshot().Partitions, 1)
		f.Heal()
		_, err = admin.CreateTopic(t.Context(), 1, 1, nil, "bills")
		require.NoError(t, err)
		for want, act := range map[string]brokersim.Action{
			"no action": nil, "Answer(nil): name an error": brokersim.Answer(nil), "Delay(-1s): time cannot be negative": brokersim.Delay(-time.Second),
		} {
			require.ErrorContains(t, c.Net().Intercept(clients, all, kmsg.CreateTopics.Int16(), act).Err(), want)
		}
	})
}

// A bandwidth limit delays large messages.
func TestBandwidth(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		p := clustertest.Producer(t, c, kgo.ProducerBatchCompression(kgo.NoCompression()))
		clustertest.Produce(t, p, "a")
		brokers := []brokersim.End{brokersim.B(1), brokersim.B(2), brokersim.B(3)}
		f := c.Net().Bandwidth(brokers, brokers, 100_000)
		require.NoError(t, f.Err())
		began := time.Now()
		clustertest.Produce(t, p, strings.Repeat("x", 100_000))
		require.GreaterOrEqual(t, time.Since(began), 900*time.Millisecond)
		f.Heal()
		began = time.Now()
		clustertest.Produce(t, p, strings.Repeat("x", 100_000))
		require.Less(t, time.Since(began), 100*time.Millisecond)
		require.Error(t, c.Net().Bandwidth(brokers, brokers, 0).Err())
		require.Error(t, c.Net().Loss(brokers, brokers, 1.5).Err())
		require.Error(t, c.Net().Latency(brokers, brokers, -1, 0).Err())
	})
}

// With KafkaTimings, a leader that loses power is replaced only after Kafka's default session timeout.
func TestKafkaTimings_FailoverTakesSessionTimeout(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.KafkaTimings(), brokersim.Topic("orders", 1, 3))
		old := c.Leader("orders", 0)
		began := time.Now()
		require.NoError(t, old.PowerOff())
		c.Must(brokersim.NewLeader("orders", 0, old.ID()))
		require.Greater(t, time.Since(began), 6900*time.Millisecond)
		require.Less(t, time.Since(began), 9500*time.Millisecond)
	})
}

// With KafkaTimings, a killed broker is not detected early, and its new process cannot register until the old
// session expires.
func TestKafkaTimings_KilledBrokerFencedAfterSessionTimeout(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.KafkaTimings(), brokersim.Topic("orders", 1, 3))
		old := c.Leader("orders", 0)
		began, since := time.Now(), c.Snapshot().Seq
		require.NoError(t, old.Kill())
		time.Sleep(1200 * time.Millisecond) // so that the session does not expire at the instant of a registration retry
		require.NoError(t, old.Start())
		c.Must(brokersim.NewLeader("orders", 0, old.ID()))
		require.Greater(t, time.Since(began), 6900*time.Millisecond)
		require.Less(t, time.Since(began), 9500*time.Millisecond)
		c.Must(brokersim.FullISR())

		var killed, expired event.Event
		for e := range c.Events(t.Context(), since) {
			if e.Kind == event.BrokerKilled {
				killed = e
			}
			if e.Kind == event.SessionExpired {
				expired = e
			}
			if e.Kind == event.BrokerFenced {
				break
			}
		}
		require.Equal(t, killed.Seq, expired.Cause, "the cause of the expiry is the kill, not the restart")

		// A controlled shutdown ends the session, so the restart does not wait for it.
		next := c.Leader("orders", 0)
		began = time.Now()
		require.NoError(t, next.Stop())
		require.NoError(t, next.Start())
		c.Must(brokersim.FullISR())
		require.Less(t, time.Since(began), 5*time.Second)
	})
}

// A cluster that is resumed from a data directory does not wait for the broker sessions of the previous run.
func TestKafkaTimingsDoNotDelayTheNextCluster(t *testing.T) {
	dir := t.TempDir()
	for range 2 {
		began := time.Now()
		c, err := brokersim.New(t.Context(), brokersim.KafkaTimings(), brokersim.DataDir(dir), brokersim.Topic("orders", 1, 3))
		require.NoError(t, err)
		require.Less(t, time.Since(began), 6*time.Second)
		require.NoError(t, c.Close())
	}
}
