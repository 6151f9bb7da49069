package followers

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// A region is a cluster of three brokers, each in a rack named after its id. Consumers are in the rack of the broker
// near, which is the last in the partition's list of replicas.
type region struct {
	*brokertest.C
	t                 *testing.T
	leader, far, near *brokersim.Broker
}

func inRegion(t *testing.T, f func(t *testing.T, r region)) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Coordinators(1), brokersim.Racks("1", "2", "3"), clustertest.Orders(), brokersim.BrokerConfig(
			"replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector", "transaction.state.log.num.partitions=1"))
		ids := c.Partition("orders", 0).Assigned
		clustertest.Produce(t, clustertest.Producer(t, c), "first")
		f(t, region{c, t, c.Broker(ids[0]), c.Broker(ids[1]), c.Broker(ids[2])})
	})
}

// consumer returns a function that reads for a while. An offset that is out of range fails the test.
func (r region) consumer(opts ...kgo.Opt) func(time.Duration) []string {
	cl := clustertest.Client(r.t, r.C, append(opts, kgo.Rack(fmt.Sprint(r.near.ID())), kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"orders": {0: kgo.NewOffset().At(0)}}))...)
	return func(while time.Duration) (values []string) {
		ctx, cancel := context.WithTimeout(r.t.Context(), while)
		defer cancel()
		for ctx.Err() == nil {
			fetches := cl.PollFetches(ctx)
			fetches.EachRecord(func(rec *kgo.Record) { values = append(values, string(rec.Value)) })
			if ctx.Err() == nil {
				require.NoError(r.t, fetches.Err())
			}
		}
		return values
	}
}

func (r region) cut(a, b *brokersim.Broker) *brokersim.Fault {
	return r.Net().Cut([]brokersim.End{brokersim.B(a.ID())}, []brokersim.End{brokersim.B(b.ID())})
}

func (r region) fetchesFrom(b *brokersim.Broker) *atomic.Int64 {
	n, stop := clustertest.CountRequests(r.C, brokersim.Clients, brokersim.B(b.ID()), kmsg.Fetch)
	r.t.Cleanup(stop)
	return n
}

func TestKAFKA14372_LaggingFollowerNotPreferred(t *testing.T) {
	inRegion(t, func(t *testing.T, r region) {
		fetches := r.fetchesFrom(r.leader)
		before := r.consumer()
		require.Equal(t, []string{"first"}, before(time.Second))
		require.EqualValues(t, 1, fetches.Load(), "the leader only redirects the consumer")

		r.cut(r.leader, r.near)
		clustertest.Produce(t, clustertest.Producer(t, r.C), "second")
		r.Must(brokersim.NotInISR("orders", 0, r.near.ID()))
		require.Equal(t, []string{"first", "second"}, r.consumer()(time.Second))
		require.Empty(t, before(time.Second), "an existing consumer stays with the lagging follower")
	})
}

// uncommitted writes a record that reaches only the leader and near, so it is not committed, and returns what the
// consumer reads meanwhile.
func (r region) uncommitted(read func(time.Duration) []string) []string {
	require.Equal(r.t, []string{"first"}, read(time.Second))
	r.cut(r.leader, r.far)
	clustertest.Produce(r.t, clustertest.Producer(r.t, r.C, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck())), "doomed")
	return read(100 * time.Millisecond)
}

func TestKIP392_SwitchDuringFailover(t *testing.T) {
	inRegion(t, func(t *testing.T, r region) {
		read := r.consumer()
		require.Empty(t, r.uncommitted(read))
		require.NoError(t, r.leader.Kill())
		r.Must(brokersim.LedBy("orders", 0, r.far.ID()))
		producer := clustertest.Producer(t, r.C)
		clustertest.Produce(t, producer, "second", "third")
		require.Equal(t, 1, clustertest.Count(t, r.C, event.LogTruncated))
		require.Equal(t, []string{"second", "third"}, read(5*time.Second))

		fetches := r.fetchesFrom(r.near)
		clustertest.Produce(t, producer, "fourth", "fifth")
		require.Equal(t, []string{"fourth", "fifth"}, read(2*time.Second))
		require.Positive(t, fetches.Load(), "the reader is back in its rack")
	})
}

func TestFollowerWithoutGuard_ServesUncommittedRecords(t *testing.T) {
	defer guard.FollowerServesCommitted.Remove()()
	inRegion(t, func(t *testing.T, r region) { require.Equal(t, []string{"doomed"}, r.uncommitted(r.consumer())) })
}

// The consumer's fetch may wait for 5 s, so a timely record shows that the follower's high watermark woke the fetch.
func TestReadCommittedFromAFollower(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	inRegion(t, func(t *testing.T, r region) {
		read := r.consumer(kgo.FetchIsolationLevel(kgo.ReadCommitted()))
		require.Equal(t, []string{"first"}, read(time.Second))
		fetches := r.fetchesFrom(r.leader)
		cl := clustertest.Producer(t, r.C, kgo.TransactionalID("shop"))
		for _, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
			require.NoError(t, cl.BeginTransaction())
			clustertest.Produce(t, cl, fmt.Sprint("committed: ", end))
			require.Empty(t, read(time.Second))
			require.NoError(t, cl.EndTransaction(t.Context(), end))
		}
		require.Equal(t, []string{"committed: true"}, read(time.Second))
		require.Zero(t, fetches.Load())
	})
}
