package nodes

import (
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

func TestFailNext(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		p := clustertest.Producer(t, c, kgo.RecordRetries(0), kgo.DisableIdempotentWrite())
		clustertest.Produce(t, p, "a")
		f := c.Leader("orders", 0).FailNext(kmsg.Produce.Int16(), kerr.MessageTooLarge, 1)
		err := p.ProduceSync(t.Context(), kgo.StringRecord("b")).FirstErr()
		require.ErrorIs(t, err, kerr.MessageTooLarge)
		require.Empty(t, c.Snapshot().Faults, "the fault is used up")
		f.Heal()
		clustertest.Produce(t, p, "c")
		require.Equal(t, []string{"a", "c"}, clustertest.Consume(t, c, 2))
		require.Error(t, c.Broker(1).FailNext(0, nil, 1).Err())
	})
}

// Each request that fails uses up one FailNext only.
func TestEachFailedRequestUsesUpOneFailNext(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		p := clustertest.Producer(t, c, kgo.RecordRetries(0), kgo.DisableIdempotentWrite())
		clustertest.Produce(t, p, "a")
		for _, err := range []*kerr.Error{kerr.MessageTooLarge, kerr.InvalidRecord} {
			c.Leader("orders", 0).FailNext(kmsg.Produce.Int16(), err, 1)
		}
		for _, err := range []*kerr.Error{kerr.MessageTooLarge, kerr.InvalidRecord, nil} {
			got := p.ProduceSync(t.Context(), kgo.StringRecord("b")).FirstErr()
			if err == nil {
				require.NoError(t, got)
			} else {
				require.ErrorIs(t, got, err)
			}
		}
	})
}

func TestInterceptedMessages(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		p := clustertest.Producer(t, c)
		clustertest.Produce(t, p, "a")
		leader := []brokersim.End{brokersim.B(c.Leader("orders", 0).ID())}
		clients := []brokersim.End{brokersim.Clients}
		key := kmsg.Produce.Int16()

		f := c.Net().Intercept(clients, leader, key, brokersim.Delay(3*time.Second))
		began := time.Now()
		clustertest.Produce(t, p, "b")
		require.GreaterOrEqual(t, time.Since(began), 3*time.Second)
		f.Heal()

		// The response is lost after the append. The client resends the record, and it is stored only once.
		f = c.Net().Intercept(clients, leader, key, brokersim.DropResponse)
		time.AfterFunc(time.Second, f.Heal)
		clustertest.Produce(t, p, "c")

		f = c.Net().Intercept(clients, leader, key, brokersim.DropRequest)
		time.AfterFunc(time.Second, f.Heal)
		clustertest.Produce(t, p, "d")
		require.Equal(t, []string{"a", "b", "c", "d"}, clustertest.Consume(t, c, 4))
	})
}

// A held request takes effect when the fault is healed. With a held response, the request has already taken effect.
func TestHeldMessages(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		leader := []brokersim.End{brokersim.B(c.Leader("orders", 0).ID())}
		p := clustertest.Producer(t, c)
		clustertest.Produce(t, p, "a")
		for _, held := range []struct {
			act brokersim.Action
			end int64 // of the log, while the message is held
		}{{brokersim.HoldRequest, 1}, {brokersim.HoldResponse, 4}} {
			f := c.Net().Intercept([]brokersim.End{brokersim.Clients}, leader, kmsg.Produce.Int16(), held.act)
			acked := make(chan error, 1)
			p.Produce(t.Context(), kgo.StringRecord("b"), func(_ *kgo.Record, err error) { acked <- err })
			time.Sleep(5 * time.Second)
			require.Empty(t, acked)
			require.Equal(t, held.end, c.Partition("orders", 0).HighWatermark)
			f.Heal()
			require.NoError(t, <-acked)
			clustertest.Produce(t, p, "c")
		}
		require.Equal(t, []string{"a", "b", "c", "b", "c"}, clustertest.Consume(t, c, 5))
	})
}

// A held request arrives even if its sender has given up meanwhile.
func TestAHeldRequestOutlivesItsSender(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		leader := []brokersim.End{brokersim.B(c.Leader("orders", 0).ID())}
		p := clustertest.Producer(t, c)
		clustertest.Produce(t, p, "a")
		f := c.Net().Intercept([]brokersim.End{brokersim.Clients}, leader, kmsg.Produce.Int16(), brokersim.HoldRequest)
		p.Produce(t.Context(), kgo.StringRecord("late"), nil)
		time.Sleep(time.Second)
		p.Close()
		time.Sleep(time.Second)
		require.EqualValues(t, 1, c.Partition("orders", 0).HighWatermark)
		f.Heal()
		c.Must(brokersim.Committed("orders", 0, 2))
	})
}

func TestLatencyOneWayAndLoss(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		p := clustertest.Producer(t, c)
		clustertest.Produce(t, p, "a")
		brokers := []brokersim.End{brokersim.B(1), brokersim.B(2), brokersim.B(3)}
		f := c.Net().Latency(brokers, brokers, 50*time.Millisecond, 5*time.Millisecond)
		began := time.Now()
		clustertest.Produce(t, p, "b")
		require.GreaterOrEqual(t, time.Since(began), 90*time.Millisecond, "there and back")
		f.Heal()

		leader := c.Leader("orders", 0)
		one := c.Net().OneWay([]brokersim.End{brokersim.B(leader.ID())}, []brokersim.End{brokersim.Q(1), brokersim.Q(2), brokersim.Q(3)})
		c.Must(brokersim.NewLeader("orders", 0, leader.ID()))
		one.Heal()
		c.Must(brokersim.FullISR())

		c.Net().Loss(brokers, brokers, 0.5)
		for range 20 {
			time.Sleep(time.Second)
			clustertest.Produce(t, p, "x")
		}
		c.Heal()
		c.Must(brokersim.FullISR())
	})
}
