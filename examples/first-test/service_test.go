package orders

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// cook is the service under test. It counts the orders that it has committed.
func cook(ctx context.Context, cl *kgo.Client, meals *atomic.Int64) {
	for {
		orders := cl.PollFetches(ctx)
		if orders.IsClientClosed() || ctx.Err() != nil {
			return
		}
		if cl.CommitUncommittedOffsets(ctx) == nil {
			meals.Add(int64(orders.NumRecords()))
		}
	}
}

func TestACookTakesOverFromADeadOne(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		shop := franz.Client(t, c)
		kitchen := []kgo.Opt{kgo.ConsumerGroup("kitchen"), kgo.ConsumeTopics("orders"), kgo.SessionTimeout(6 * time.Second)}
		var meals atomic.Int64

		ann, bob := c.Client("ann"), c.Client("bob")
		go cook(t.Context(), franz.Client(t, ann, kitchen...), &meals)
		franz.Write(t, shop, "orders", "pizza")
		c.Eventually("the first meal", func() bool { return meals.Load() == 1 })

		ann.Kill() // she cannot leave her group, so bob waits until her session is over
		bob.Latency(50*time.Millisecond, 0)
		go cook(t.Context(), franz.Client(t, bob, kitchen...), &meals)
		franz.Write(t, shop, "orders", "soup")
		c.Eventually("the second meal", func() bool { return meals.Load() == 2 })
	})
}

func TestNoOrderIsLost(t *testing.T) {
	c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
	shop := franz.Client(t, c, franz.Report(c.Records(), "shop", franz.ByValue))
	franz.Write(t, shop, "orders", "pizza", "soup")
	c.Leader("orders", 0).Kill()
	franz.Write(t, shop, "orders", "salad")
	stored := franz.Audit(t, c, c.Records(), franz.ByValue, "orders")
	t.Log("stored:", franz.Values(stored))

	kitchen := franz.Client(t, c, kgo.ConsumeTopics("orders"))
	require.Equal(t, []string{"pizza", "soup"}, franz.Values(franz.Read(t, kitchen, 2)))
}

func TestAnUncommittedOrderIsReadAgain(t *testing.T) {
	c := brokertest.Start(t, brokersim.Topic("orders", 1, 3), brokersim.BrokerConfig("group.min.session.timeout.ms=1000"))
	kitchen := []kgo.Opt{
		kgo.ConsumerGroup("kitchen"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(),
		kgo.SessionTimeout(time.Second), kgo.HeartbeatInterval(100 * time.Millisecond),
	}
	franz.Write(t, franz.Client(t, c), "orders", "pizza")

	ann := c.Client("ann")
	first := franz.Read(t, franz.Client(t, ann, kitchen...), 1)[0]
	t.Logf("ann reads %s, and crashes before she commits", first.Value)
	ann.Kill()
	crashed := time.Now()

	again := franz.Read(t, franz.Client(t, c.Client("bob"), kitchen...), 1)[0]
	t.Logf("bob reads %s after %.1f s", again.Value, time.Since(crashed).Seconds())
	require.Equal(t, first.Offset, again.Offset)
}

func TestAWorkerFinishesTheQueue(t *testing.T) {
	c := brokertest.Start(t, brokersim.Topic("jobs", 1, 3))
	worker := franz.Client(t, c, kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"))
	c.Must(brokersim.ShareStartOffset("workers", "jobs", 0, 0)) // the group has begun to read
	franz.Write(t, worker, "jobs", "resize")

	for _, outcome := range []kgo.AckStatus{kgo.AckRelease, kgo.AckAccept} {
		job := franz.Read(t, worker, 1)[0]
		t.Logf("delivery %d of %s", job.DeliveryCount(), job.Value)
		job.Ack(outcome)
	}
	c.Must(brokersim.ShareDrained("workers", "jobs"))
}

func TestAShopLosesItsRightToWrite(t *testing.T) {
	write := brokersim.Allow("ann", "write", "topic:orders")
	c := brokertest.Start(t, brokersim.Topic("orders", 1, 3),
		brokersim.TLS(), brokersim.SASL(), brokersim.User("ann", "secret"), brokersim.ACLs(write))
	login := scram.Auth{User: "ann", Pass: "secret"}.AsSha256Mechanism()
	shop := franz.Client(t, franz.Secure(c, c.TLSConfig(), login), kgo.DefaultProduceTopic("orders"))
	franz.Write(t, shop, "orders", "pizza")

	require.NoError(t, c.Revoke(t.Context(), write))
	err := shop.ProduceSync(t.Context(), kgo.StringRecord("soup")).FirstErr()
	require.ErrorIs(t, err, kerr.TopicAuthorizationFailed)
	t.Log(err)
	t.Log("stored:", franz.Values(franz.ReadAll(t, c.Operator("audit"), "orders")))
}

func TestALateResponseDuplicatesAnOrder(t *testing.T) {
	c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
	link := c.Client("shop")
	shop := franz.Client(t, link, kgo.DefaultProduceTopic("orders"), kgo.DisableIdempotentWrite())

	from, to := []brokersim.End{link.End()}, []brokersim.End{brokersim.AllNodes}
	held := c.Net().Intercept(from, to, kmsg.Produce.Int16(), brokersim.HoldResponse)
	shop.Produce(t.Context(), kgo.StringRecord("pizza"), nil)
	c.Must(brokersim.Committed("orders", 0, 2)) // the client has timed out, and sent it again
	held.Heal()
	t.Log("stored:", franz.Values(franz.ReadAll(t, c, "orders")))
}
