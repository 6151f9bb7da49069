package growth

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

func start(t *testing.T, opts ...brokersim.Option) *brokertest.C {
	t.Helper()
	return brokertest.Start(t, append(opts, brokersim.Coordinators(1), brokersim.BrokerConfig("offsets.topic.num.partitions=2"))...)
}

func add(t *testing.T, c *brokertest.C, opts ...brokersim.BrokerOption) *brokersim.Broker {
	t.Helper()
	b, err := c.AddBroker(opts...)
	require.NoError(t, err)
	return b
}

func ids(c *brokertest.C) (all []int32) {
	for _, b := range c.Snapshot().Brokers {
		all = append(all, b.ID)
	}
	return all
}

// underLoad runs operate on a cluster while a producer writes orders to it. Every order must be acknowledged, and
// finally be in the log exactly once, at its acknowledged offset.
func underLoad(t *testing.T, operate func(*testing.T, *brokertest.C)) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		c.Broker(1).Disk().Slow(2*time.Millisecond, 0) // so that an order is under way most of the time
		producer, shop := clustertest.Producer(t, c), c.Records().Producer("shop")
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		var writing sync.WaitGroup
		defer writing.Wait()
		defer cancel()
		var enough atomic.Bool
		orders := 0
		writing.Go(func() {
			for ; !enough.Load(); orders++ {
				r := kgo.StringRecord(fmt.Sprint("order-", orders))
				sent := shop.Sending("orders", string(r.Value))
				if !assert.NoError(t, producer.ProduceSync(ctx, r).FirstErr()) {
					return
				}
				sent.Acked(r.Partition, r.Offset)
				time.Sleep(3 * time.Millisecond)
			}
		})
		awaitMoreRecords(c)
		operate(t, c)
		awaitMoreRecords(c)
		enough.Store(true)
		writing.Wait()

		audit := c.Records().Reader("audit")
		require.EqualValues(t, orders, c.Partition("orders", 0).HighWatermark)
		for offset, order := range clustertest.Consume(t, c, orders) {
			audit.Read("orders", 0, int64(offset), order)
		}
		audit.Finished("orders")
		require.Empty(t, c.Records().Broken())
	})
}

// awaitMoreRecords waits until five more records are committed.
func awaitMoreRecords(c *brokertest.C) {
	c.Must(brokersim.HasLeader("orders", 0))
	c.Must(brokersim.Committed("orders", 0, c.Partition("orders", 0).HighWatermark+5))
}

func TestRollingRestart(t *testing.T) {
	underLoad(t, func(t *testing.T, c *brokertest.C) {
		for _, b := range c.Brokers() {
			require.NoError(t, b.Stop())
			require.NoError(t, b.Start())
			c.Must(brokersim.FullISR())
		}
	})
}

func TestReplacedBroker(t *testing.T) {
	for name, fault := range map[string]func(*brokersim.Broker) error{
		"running":  func(*brokersim.Broker) error { return nil },
		"killed":   (*brokersim.Broker).Kill,
		"off":      (*brokersim.Broker).PowerOff,
		"paused":   func(b *brokersim.Broker) error { b.Pause(); return nil },
		"isolated": func(b *brokersim.Broker) error { return b.Isolate().Err() },
	} {
		t.Run(name, func(t *testing.T) {
			underLoad(t, func(t *testing.T, c *brokertest.C) {
				var offsets kadm.Offsets
				offsets.AddOffset("orders", 0, 3, -1)
				require.NoError(t, kadm.NewClient(clustertest.Client(t, c)).CommitAllOffsets(t.Context(), "billing", offsets))
				old := c.Leader("orders", 0)
				require.NoError(t, fault(old))
				add(t, c)
				require.NoError(t, old.Decommission())

				require.NotContains(t, ids(c), old.ID())
				for _, p := range c.Snapshot().Partitions {
					require.ElementsMatch(t, ids(c), p.Assigned, p.Topic)
				}
				c.Must(brokersim.All(brokersim.FullISR(), brokersim.CommittedOffset("billing", "orders", 0, 3)))
				require.ErrorContains(t, old.Start(), "decommissioned")
				require.ErrorContains(t, old.Decommission(), "decommissioned")
			})
		})
	}
}

func TestMovedPartition(t *testing.T) {
	underLoad(t, func(t *testing.T, c *brokertest.C) {
		before := c.Partition("orders", 0).Assigned
		add(t, c)
		away := add(t, c).Isolate()
		require.NoError(t, c.Reassign("orders", 0, 4, 5, 3))
		c.Must(brokersim.InISR("orders", 0, 4))
		awaitMoreRecords(c)
		var dump strings.Builder
		c.Dump(&dump)
		require.Regexp(t, `moves +to \[4 5 3\] +adding \[4 5\] +removing \[1 2\]`, dump.String())
		done, _ := brokersim.Reassigned("orders", 0)(c.Snapshot())
		require.False(t, done)
		c.CheckInvariants()

		require.NoError(t, c.Reassign("orders", 0))
		c.Must(brokersim.Reassigned("orders", 0, before...))
		away.Heal()

		require.NoError(t, c.Reassign("orders", 0, 4, 5, 3))
		c.Must(brokersim.Reassigned("orders", 0, 4, 5, 3))
	})
}
