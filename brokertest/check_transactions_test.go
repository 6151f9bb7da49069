package brokertest

import (
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/metadata"
)

// transactionOptions returns the options of a cluster with two topics and that level of transaction.version.
func transactionOptions(level, rf int) []brokersim.Option {
	return []brokersim.Option{
		brokersim.Coordinators(1), brokersim.Topic("orders", 1, rf), brokersim.Topic("bills", 1, rf),
		brokersim.Topic(metadata.TransactionsTopic, 1, rf), brokersim.Feature("transaction.version", level),
	}
}

func transactionalProducer(t *testing.T, c *C, opts ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append(franz.Reach(c, kgo.TransactionalID("till"), kgo.ProducerLinger(0)), opts...)...)
	require.NoError(t, err)
	t.Cleanup(cl.Close)
	return cl
}

// beginAndProduce begins a transaction with a record in each topic.
func beginAndProduce(t *testing.T, cl *kgo.Client) {
	t.Helper()
	require.NoError(t, cl.BeginTransaction())
	require.NoError(t, cl.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}, &kgo.Record{Topic: "bills"}).FirstErr())
}

// abortManually aborts the open transaction in orders only, as the kafka-transactions tool does.
func abortManually(t *testing.T, c *C, cl *kgo.Client) {
	t.Helper()
	open := c.Partition("orders", 0).Replicas[0].Open[0]
	req := kmsg.NewPtrWriteTxnMarkersRequest()
	req.Markers = []kmsg.WriteTxnMarkersRequestMarker{{
		ProducerID: open.ProducerID, ProducerEpoch: open.Epoch,
		Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: "orders", Partitions: []int32{0}}},
	}}
	resp, err := req.RequestWith(t.Context(), cl)
	require.NoError(t, err)
	require.NoError(t, kerr.ErrorForCode(resp.Markers[0].Topics[0].Partitions[0].ErrorCode))
}

// Without verification, a record that arrives after its transaction ended opens one that the transaction
// coordinator does not know.
func TestAHangingTransactionIsFound(t *testing.T) {
	for _, unruly := range []bool{false, true} {
		Virtual(t, func(t *testing.T) {
			f := run(t, func(tb TB) {
				c := Start(tb, append(small(transactionOptions(1, 1)...), brokersim.BrokerConfig("transaction.partition.verification.enable=false"))...)
				if unruly {
					c.UnrulyTransactions()
				}
				cl := transactionalProducer(t, c, kgo.MaxVersions(kversion.V3_6_0()))
				beginAndProduce(t, cl)
				state, _ := c.Snapshot().Transaction("till")
				end := &kmsg.EndTxnRequest{TransactionalID: "till", ProducerID: state.ProducerID, ProducerEpoch: state.Epoch}
				_, err := end.RequestWith(t.Context(), cl) // without the producer's knowledge
				require.NoError(t, err)
				c.Must(brokersim.TransactionEnded("till"))
				require.NoError(t, cl.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
			})
			output := strings.Join(f.output, "\n")
			require.Equal(t, !unruly, f.failed, output)
			require.Equal(t, !unruly, strings.Contains(output, `hangs from offset 2 on: transactional id "till" is CompleteAbort`), output)
		})
	}
}

func TestHalfATransactionIsFound(t *testing.T) {
	for _, level := range []int{1, 2} {
		Virtual(t, func(t *testing.T) {
			c := Start(t, small(transactionOptions(level, 1)...)...)
			cl := transactionalProducer(t, c)
			for _, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
				beginAndProduce(t, cl)
				require.NoError(t, cl.EndTransaction(t.Context(), end))
			}
			beginAndProduce(t, cl)
			abortManually(t, c, cl)
			c.CheckInvariants()
			require.NoError(t, cl.EndTransaction(t.Context(), kgo.TryCommit))
			require.Regexp(t, `^orders-0: a transaction of "till", .* contradicts the transaction coordinator's decision, at offset 5 or before$`, errors.Join(c.findViolations()...))
			c.UnrulyTransactions()
		})
	}
}

// The invariants are checked continuously while a producer runs transactions and brokers are killed.
func TestRunningTransactionsBreakNoRule(t *testing.T) {
	for _, level := range []int{1, 2} {
		Virtual(t, func(t *testing.T) {
			var looking sync.WaitGroup
			t.Cleanup(looking.Wait)
			c := Start(t, transactionOptions(level, 3)...)
			looking.Go(func() {
				for range c.Progress(t.Context()) {
					if violations := c.findViolations(); len(violations) > 0 {
						t.Error(violations)
						return
					}
				}
			})
			cl := transactionalProducer(t, c)
			for i := range int32(12) {
				beginAndProduce(t, cl)
				require.NoError(t, cl.EndTransaction(t.Context(), i%3 > 0))
				if i%4 == 0 {
					b := c.Broker(1 + i/4)
					require.NoError(t, b.Kill())
					c.Must(brokersim.Registered(b.ID(), brokersim.Fenced))
					require.NoError(t, b.Start())
					c.Must(brokersim.FullISR())
				}
			}
		})
	}
}

// A transaction is not reported as hanging if its state is on a broker that is down, or was on a disk that is lost.
func TestALostTransactionBreaksNoRule(t *testing.T) {
	Virtual(t, func(t *testing.T) {
		c := Start(t, brokersim.Coordinators(1), brokersim.Topic("orders", 1, 3), brokersim.Topic("bills", 1, 3), brokersim.Topic(metadata.TransactionsTopic, 1, 1))
		beginAndProduce(t, transactionalProducer(t, c))
		b := c.TransactionCoordinator("till")
		require.NoError(t, b.Kill())
		c.Must(brokersim.NewLeader("orders", 0, b.ID()))
		c.CheckInvariants()
		require.NoError(t, b.Wipe())
		require.NoError(t, b.Start())
		c.Must(brokersim.All(brokersim.FullISR(), brokersim.TransactionsServed()))
		require.Empty(t, c.Snapshot().Transactions)
		require.Zero(t, c.Partition("orders", 0).LastStable)
	})
}
