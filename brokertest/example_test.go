package brokertest_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
)

// An hour with Kafka's own timings passes in a moment.
func ExampleVirtual() {
	_ = func(t *testing.T) { // func TestNothingHappensInAnHour(t *testing.T)
		brokertest.Virtual(t, func(t *testing.T) {
			c := brokertest.Start(t, brokersim.KafkaTimings(), brokersim.Topic("orders", 1, 3))
			time.Sleep(time.Hour)
			c.Must(brokersim.FullISR())
		})
	}
}

// A cluster for one test: it is checked and closed when the test ends.
func ExampleStart() {
	_ = func(t *testing.T) { // func TestFailover(t *testing.T)
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		old := c.Leader("orders", 0)
		old.Kill()
		c.Must(brokersim.NewLeader("orders", 0, old.ID()))
		c.CheckInvariants()
	}
}

// The clients of a group report what they are told. When the test ends, no partition
// may have had two owners, no commit may be forgotten and no record skipped.
func ExampleC_History() {
	_ = func(t *testing.T) { // func TestBilling(t *testing.T)
		c := brokertest.Start(t, brokersim.Topic("orders", 6, 3))
		m := c.History("billing").Join("ann")
		gone := func(_ context.Context, _ *kgo.Client, p map[string][]int32) { m.Revoked(p) }
		cl, err := kgo.NewClient(
			kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.Dial), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"),
			kgo.OnPartitionsAssigned(func(_ context.Context, cl *kgo.Client, p map[string][]int32) {
				id, generation := cl.GroupMetadata()
				m.Assigned(id, generation, p)
			}),
			kgo.OnPartitionsRevoked(gone), kgo.OnPartitionsLost(gone), kgo.BlockRebalanceOnPoll(), kgo.DisableAutoCommit())
		if err != nil {
			t.Fatal(err)
		}
		defer m.Left()
		defer cl.CloseAllowingRebalance()
		records := cl.PollFetches(t.Context()).Records()
		for _, r := range records {
			m.Delivered(r.Topic, r.Partition, r.Offset)
		}
		began := m.Committing()
		if cl.CommitRecords(t.Context(), records...) == nil {
			for _, r := range records {
				m.Committed(began, r.Topic, r.Partition, r.Offset+1)
			}
		}
		cl.AllowRebalance()
	}
}

// The search crashes the consumer and kills brokers, and fails if an order is never processed. This consumer passes. If
// you move its commit above the loop over the orders, the search prints a schedule that loses one.
// Run the test with go test -tags synctests.
func ExampleExplore() {
	billing := func(ctx context.Context, p *brokertest.Program) error {
		cl, err := kgo.NewClient(franz.Reach(p, kgo.WithContext(ctx), kgo.ConsumeTopics("orders"),
			kgo.ConsumerGroup("billing"), kgo.InstanceID("billing"), kgo.DisableAutoCommit())...)
		if err != nil {
			return err
		}
		defer cl.Close()
		for {
			fetches := cl.PollFetches(ctx)
			if err := fetches.Err(); err != nil {
				return err // the search starts the program again
			}
			for _, order := range fetches.Records() {
				if err := p.Processed("billing", order.Topic, order.Partition, order.Offset); err != nil {
					return err
				}
			}
			if err := cl.CommitRecords(ctx, fetches.Records()...); err != nil {
				return err
			}
		}
	}
	story := func(r *brokertest.Run) {
		c := r.Start(brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		r.Go("billing", billing)
		shop := franz.Client(r, c)
		for i := range 10 {
			franz.Write(r, shop, "orders", fmt.Sprint("order ", i))
			time.Sleep(10 * time.Millisecond)
		}
		c.Must(c.CaughtUp("billing"))
		r.Calm()
	}
	_ = func(t *testing.T) { // func TestBilling(t *testing.T)
		brokertest.Explore(t, story, brokertest.Only("crash", "kill"))
	}
}
