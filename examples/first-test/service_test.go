package orders

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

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
	franz.Audit(t, c, c.Records(), franz.ByValue, "orders")

	kitchen := franz.Client(t, c, kgo.ConsumeTopics("orders"))
	require.Equal(t, []string{"pizza", "soup"}, franz.Values(franz.Read(t, kitchen, 2)))
}

func TestAWorkerFinishesTheQueue(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("jobs", 1, 3))
		worker := franz.Client(t, c, kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"))
		c.Must(brokersim.ShareStartOffset("workers", "jobs", 0, 0)) // the group has begun to read
		franz.Write(t, worker, "jobs", "resize")
		franz.Read(t, worker, 1)[0].Ack(kgo.AckAccept)
		c.Must(brokersim.ShareDrained("workers", "jobs"))
	})
}
