package orders

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/clustertest"
)

func TestATransactionOutlivesItsBroker(t *testing.T) {
	c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
	shop := client(t, c, kgo.TransactionalID("shop"))

	require.NoError(t, shop.BeginTransaction())
	require.NoError(t, shop.ProduceSync(t.Context(), kgo.StringRecord("one pizza")).FirstErr())
	require.Zero(t, c.Partition("orders", 0).LastStable) // readers wait before the pizza

	old := c.TransactionBroker("shop")
	old.Kill()
	old.Start()
	c.Must(brokersim.FullISR())
	require.NoError(t, shop.EndTransaction(t.Context(), kgo.TryCommit))
	c.Must(brokersim.LastStable("orders", 0, 2)) // the pizza and its marker
}

func TestNobodyReadsWhatAZombieWrote(t *testing.T) {
	c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
	place := func(order string) (commit func() error) {
		shop, tx := client(t, c, kgo.TransactionalID("shop")), c.Records().Producer("shop").Begin()
		require.NoError(t, shop.BeginTransaction())
		r, sent := kgo.StringRecord(order), tx.Sending("orders", order)
		require.NoError(t, shop.ProduceSync(t.Context(), r).FirstErr())
		sent.Acked(r.Partition, r.Offset)
		return func() (err error) {
			tx.Committing()
			if err = shop.EndTransaction(t.Context(), kgo.TryCommit); err == nil {
				tx.Committed()
			}
			return err
		}
	}
	zombie, successor := place("order 1"), place("order 1")
	require.Error(t, zombie())
	require.NoError(t, successor())
	c.Must(brokersim.TransactionEnded("shop"))

	audit := c.Records().Reader("audit")
	reader := client(t, c, kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	for _, r := range reader.PollFetches(t.Context()).Records() {
		audit.Read(r.Topic, r.Partition, r.Offset, string(r.Value))
	}
	audit.Finished("orders") // from here on, what was committed and not read is lost
}

func TestATransactionOfADeadProgramTimesOut(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3), brokersim.Feature("transaction.version", 1))
		shop := client(t, c, kgo.TransactionalID("shop"), kgo.TransactionTimeout(5*time.Second))
		require.NoError(t, shop.BeginTransaction())
		require.NoError(t, shop.ProduceSync(t.Context(), kgo.StringRecord("one pizza")).FirstErr())
		shop.Close()

		c.Must(brokersim.TransactionEnded("shop"))
		tx, _ := c.Snapshot().Transaction("shop")
		require.Equal(t, "CompleteAbort", tx.State)
	})
}
