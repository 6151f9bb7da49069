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
	"github.com/brokersim/brokersim/metadata"
)

// shop are the options of a cluster with two topics, which speaks that version of transactions.
func shop(level, rf int) []brokersim.Option {
	return []brokersim.Option{
		brokersim.Coordinators(1), brokersim.Topic("orders", 1, rf), brokersim.Topic("bills", 1, rf),
		brokersim.Topic(metadata.TransactionsTopic, 1, rf), brokersim.Feature("transaction.version", level),
	}
}

func till(t *testing.T, c *C, opts ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.Dial), kgo.TransactionalID("till"), kgo.ProducerLinger(0))...)
	require.NoError(t, err)
	t.Cleanup(cl.Close)
	return cl
}

// sell begins a transaction with a record in each topic.
func sell(t *testing.T, cl *kgo.Client) {
	t.Helper()
	require.NoError(t, cl.BeginTransaction())
	require.NoError(t, cl.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}, &kgo.Record{Topic: "bills"}).FirstErr())
}

// abortByHand ends the open transaction in orders alone, as kafka-transactions does.
func abortByHand(t *testing.T, c *C, cl *kgo.Client) {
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

// Without verification, a record that comes after the end of its transaction begins one that nobody knows.
func TestAHangingTransactionIsFound(t *testing.T) {
	for _, unruly := range []bool{false, true} {
		Virtual(t, func(t *testing.T) {
			f := run(t, func(tb TB) {
				c := Start(tb, append(small(shop(1, 1)...), brokersim.BrokerConfig("transaction.partition.verification.enable=false"))...)
				if unruly {
					c.UnrulyTransactions()
				}
				cl := till(t, c, kgo.MaxVersions(kversion.V3_6_0()))
				sell(t, cl)
				state, _ := c.Snapshot().Transaction("till")
				end := &kmsg.EndTxnRequest{TransactionalID: "till", ProducerID: state.ProducerID, ProducerEpoch: state.Epoch}
				_, err := end.RequestWith(t.Context(), cl) // behind the producer's back
				require.NoError(t, err)
				c.Must(brokersim.TransactionEnded("till"))
				require.NoError(t, cl.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
			})
			said := strings.Join(f.said, "\n")
			require.Equal(t, !unruly, f.failed, said)
			require.Equal(t, !unruly, strings.Contains(said, `hangs from offset 2 on: transactional id "till" is CompleteAbort`), said)
		})
	}
}

func TestHalfATransactionIsFound(t *testing.T) {
	for _, level := range []int{1, 2} {
		Virtual(t, func(t *testing.T) {
			c := Start(t, small(shop(level, 1)...)...)
			cl := till(t, c)
			for _, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
				sell(t, cl)
				require.NoError(t, cl.EndTransaction(t.Context(), end))
			}
			sell(t, cl)
			abortByHand(t, c, cl)
			c.CheckInvariants()
			require.NoError(t, cl.EndTransaction(t.Context(), kgo.TryCommit))
			require.Regexp(t, `^orders-0: a transaction of "till", .* otherwise than was decided, at offset 5 or before$`, errors.Join(c.broken()...))
			c.UnrulyTransactions()
		})
	}
}

// The cluster is looked at all the while that a producer works and brokers die.
func TestRunningTransactionsBreakNoRule(t *testing.T) {
	for _, level := range []int{1, 2} {
		Virtual(t, func(t *testing.T) {
			var looking sync.WaitGroup
			t.Cleanup(looking.Wait)
			c := Start(t, shop(level, 3)...)
			looking.Go(func() {
				for range c.Progress(t.Context()) {
					if wrong := c.broken(); len(wrong) > 0 {
						t.Error(wrong)
						return
					}
				}
			})
			cl := till(t, c)
			for i := range int32(12) {
				sell(t, cl)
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

// Nobody is to blame for a transaction whose state is on a broker that is down, or was on a disk that is lost.
func TestALostTransactionBreaksNoRule(t *testing.T) {
	Virtual(t, func(t *testing.T) {
		c := Start(t, brokersim.Coordinators(1), brokersim.Topic("orders", 1, 3), brokersim.Topic("bills", 1, 3), brokersim.Topic(metadata.TransactionsTopic, 1, 1))
		sell(t, till(t, c))
		b := c.TransactionBroker("till")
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
