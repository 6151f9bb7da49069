package transactions

import (
	"strings"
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

func TestSnapshot_ShowsTransaction(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Coordinators(1), clustertest.Orders(), brokersim.BrokerConfig("transaction.state.log.num.partitions=2"))
		waitsFor := func(cond brokersim.Cond, want string) {
			t.Helper()
			ok, why := cond(c.Snapshot())
			require.False(t, ok)
			require.Contains(t, why, want)
		}
		require.Nil(t, c.TransactionCoordinator("till"))
		waitsFor(brokersim.TransactionEnded("till"), `a transaction coordinator that knows transactional id "till"`)

		clustertest.Produce(t, clustertest.Producer(t, c), "plain")
		cl := clustertest.Producer(t, c, kgo.TransactionalID("till"), kgo.TransactionTimeout(time.Minute))
		require.NoError(t, cl.BeginTransaction())
		clustertest.Produce(t, cl, "one", "two")
		id, epoch, err := cl.ProducerID(t.Context())
		require.NoError(t, err)
		state, _ := c.Snapshot().Transaction("till")
		require.WithinDuration(t, time.Now(), state.Started, 10*time.Second)
		require.Equal(t, brokersim.TransactionState{
			ID: "till", State: "Ongoing", ProducerID: id, Epoch: epoch, Partitions: []brokersim.TopicPartition{{Topic: "orders"}},
			Started: state.Started, Timeout: time.Minute, Broker: c.TransactionCoordinator("till").ID(),
		}, state)
		waitsFor(brokersim.TransactionEnded("till"), "it is Ongoing in [orders-0]")
		waitsFor(brokersim.LastStable("orders", 0, 2), `it is 1, held by the transaction of "till"`)
		var dump strings.Builder
		c.Dump(&dump)
		require.Regexp(t, `transaction "till" +Ongoing .* of 1m0s in \[orders-0\]`, dump.String())
		require.Contains(t, dump.String(), `orders-0: LSO 1, HW 3: the transaction of "till" is open from offset 1 on`)

		// The snapshot ignores a transaction coordinator that does not know it has been replaced.
		old := c.TransactionCoordinator("till")
		require.Same(t, old, c.TransactionBroker("till")) //nolint:staticcheck // the former name must keep working
		old.Isolate()
		c.Must(brokersim.All(brokersim.Registered(old.ID(), brokersim.Fenced), brokersim.TransactionsServed()))
		require.Len(t, c.Snapshot().Transactions, 1)
		require.NotEqual(t, old.ID(), c.Snapshot().Transactions[0].Broker)
		c.Heal()

		require.NoError(t, cl.EndTransaction(t.Context(), kgo.TryCommit))
		c.Must(brokersim.All(brokersim.TransactionEnded("till"), brokersim.LastStable("orders", 0, 4)))
	})
}

// Faults can name the requests of transactions, those of clients and those between brokers.
func TestFaultsHitTransactions(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Coordinators(1), brokersim.Brokers(2), brokersim.Topic("orders", 2, 1),
			brokersim.BrokerConfig("transaction.state.log.num.partitions=1"))
		cl := clustertest.Producer(t, c, kgo.TransactionalID("till"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		brokers := []brokersim.End{brokersim.B(1), brokersim.B(2)}
		write := func() error {
			require.NoError(t, cl.BeginTransaction())
			return cl.ProduceSync(t.Context(), &kgo.Record{Partition: 0}, &kgo.Record{Partition: 1}).FirstErr()
		}

		require.NoError(t, write())
		c.Net().Intercept(brokers, brokers, kmsg.WriteTxnMarkers.Int16(), brokersim.Answer(kerr.NotEnoughReplicas))
		require.NoError(t, cl.EndTransaction(t.Context(), kgo.TryCommit))
		time.Sleep(time.Second)
		require.Equal(t, "PrepareCommit", c.Snapshot().Transactions[0].State)
		c.Heal()
		c.Must(brokersim.TransactionEnded("till"))

		c.Net().Intercept(brokers, brokers, kmsg.AddPartitionsToTxn.Int16(), brokersim.Answer(kerr.TransactionAbortable))
		require.ErrorIs(t, write(), kerr.TransactionAbortable)
		c.Heal()
		require.NoError(t, cl.EndTransaction(t.Context(), kgo.TryAbort))

		require.NoError(t, write())
		c.TransactionCoordinator("till").FailNext(kmsg.EndTxn.Int16(), kerr.ProducerFenced, 1)
		require.ErrorIs(t, cl.EndTransaction(t.Context(), kgo.TryCommit), kerr.ProducerFenced)
	})
}

// A failed dial must advance virtual time, because with transaction version 1 franz-go redials a dead transaction
// coordinator without a backoff.
func TestARefusedConnectionTakesTime(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Coordinators(1), brokersim.Brokers(1))
		require.NoError(t, c.Broker(1).Kill())
		began := time.Now()
		_, err := c.Dial(t.Context(), "tcp", c.Addrs()[0])
		require.Error(t, err)
		require.Positive(t, time.Since(began))
	})
}
