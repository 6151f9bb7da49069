package nodes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// Each way to lose a broker and to get it back, with a client at work.
func TestWaysToLoseABroker(t *testing.T) {
	for name, way := range map[string]struct{ lose, back func(*brokersim.Broker) error }{
		"kill":      {(*brokersim.Broker).Kill, (*brokersim.Broker).Start},
		"power off": {(*brokersim.Broker).PowerOff, (*brokersim.Broker).Start},
		"stop":      {(*brokersim.Broker).Stop, (*brokersim.Broker).Start},
		"pause": {
			func(b *brokersim.Broker) error { b.Pause(); return nil },
			func(b *brokersim.Broker) error { b.Resume(); return nil },
		},
		"kill and wipe": {
			func(b *brokersim.Broker) error { return b.Kill() },
			func(b *brokersim.Broker) error {
				if err := b.Wipe(); err != nil {
					return err
				}
				return b.Start()
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
				p := clustertest.Producer(t, c)
				clustertest.Produce(t, p, "a", "b")
				old := c.Leader("orders", 0)
				require.NoError(t, way.lose(old))
				c.Must(brokersim.NewLeader("orders", 0, old.ID()))
				clustertest.Produce(t, p, "c")
				c.CheckInvariants()
				require.NoError(t, way.back(old))
				c.Must(brokersim.FullISR())
				clustertest.Produce(t, p, "d")
				c.Must(brokersim.Replicated("orders", 0, 4))
				require.Equal(t, []string{"a", "b", "c", "d"}, clustertest.Consume(t, c, 4))
			})
		})
	}
}

// A killed broker is detected immediately. An unresponsive one is detected when its session times out.
func TestFailureDetectionTimes(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		took := func(lose func(*brokersim.Broker)) time.Duration {
			old := c.Leader("orders", 0)
			began := time.Now()
			lose(old)
			c.Must(brokersim.NewLeader("orders", 0, old.ID()))
			d := time.Since(began)
			_ = old.Start()
			old.Resume()
			c.Heal()
			c.Must(brokersim.FullISR())
			return d
		}
		require.Less(t, took(func(b *brokersim.Broker) { b.Kill() }), 100*time.Millisecond)
		require.Less(t, took(func(b *brokersim.Broker) { b.Stop() }), time.Second)
		for _, silence := range []func(*brokersim.Broker){
			func(b *brokersim.Broker) { b.PowerOff() },
			func(b *brokersim.Broker) { b.Pause() },
			func(b *brokersim.Broker) { b.Isolate() },
		} {
			d := took(silence)
			require.GreaterOrEqual(t, d, 700*time.Millisecond)
			require.Less(t, d, 1500*time.Millisecond)
		}
	})
}

// The events name the chain of causes from the kill to the election.
func TestEventsNameTheirCauses(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		since := c.Snapshot().Seq
		old := c.Leader("orders", 0)
		require.NoError(t, old.Kill())
		c.Must(brokersim.NewLeader("orders", 0, old.ID()))
		byKind := map[event.Kind]brokersim.Event{}
		for e := range c.Events(t.Context(), since) {
			if _, ok := byKind[e.Kind]; !ok {
				byKind[e.Kind] = e
			}
			if e.Kind == event.LeaderElected {
				break
			}
		}
		require.Equal(t, byKind[event.BrokerKilled].Seq, byKind[event.BrokerGone].Cause)
		require.Equal(t, byKind[event.BrokerGone].Seq, byKind[event.BrokerFenced].Cause)
		require.Equal(t, byKind[event.BrokerFenced].Seq, byKind[event.LeaderElected].Cause)
	})
}

func TestOperationsInTheWrongStateAreRejected(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		b := c.Broker(2)
		require.ErrorContains(t, b.Start(), "broker 2 is running already")
		require.ErrorContains(t, b.Wipe(), "stop or kill it before wiping its disk")
		b.Resume()
		b.Pause()
		b.Pause()
		require.ErrorContains(t, b.Stop(), "it is paused")
		require.NoError(t, b.Kill(), "a paused process can be killed")
		require.ErrorContains(t, b.PowerOff(), "broker 2 is not running: it is killed")
		require.ErrorContains(t, b.Stop(), "it is killed")
		b.Pause()
		require.Equal(t, brokersim.Killed, b.Process())
		require.Nil(t, c.Cluster.Broker(0))
		require.Nil(t, c.Cluster.Broker(9))
		require.ErrorContains(t, c.Net().Cut([]brokersim.End{"broker-9"}, []brokersim.End{brokersim.Clients}).Err(), "not an endpoint of this network")
		one := []brokersim.End{brokersim.B(1)}
		require.ErrorContains(t, c.Net().Cut(nil, one).Err(), "there is no link between [] and [broker 1]")
		require.ErrorContains(t, c.Net().Cut(one, one).Err(), "there is no link between [broker 1] and [broker 1]")
		require.Contains(t, b.FailNext(999, kerr.CorruptMessage, 1).String(), "API key 999")
		require.NoError(t, b.Start())
		c.Must(brokersim.FullISR())
	})
}
