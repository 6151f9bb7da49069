package franz_test

import (
	"errors"
	"fmt"
	"runtime"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/history"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// withOneBroker runs a test with one broker in virtual time, and a history that the test checks itself.
func withOneBroker(t *testing.T, test func(*testing.T, *brokertest.C, *history.Records)) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1), brokersim.Topic("bills", 3, 1))
		test(t, c, new(history.Records))
	})
}

type fatalRecorder struct {
	franz.TB
	message string
}

func (r *fatalRecorder) Fatalf(format string, args ...any) {
	r.message = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

// fatalMessage returns the message that f passes to Fatalf. It waits for f's deferred calls, because f may close a
// client that the test's cleanup also closes.
func fatalMessage(t *testing.T, f func(franz.TB)) string {
	d, done := &fatalRecorder{TB: t}, make(chan struct{})
	go func() {
		defer close(done)
		f(d)
	}()
	<-done
	return d.message
}

func TestRead_ReturnsRecordsOrFailsAtTimeout(t *testing.T) {
	withOneBroker(t, func(t *testing.T, c *brokertest.C, _ *history.Records) {
		cl := franz.Client(t, c, kgo.ConsumeTopics("orders"))
		franz.Write(t, cl, "orders", "a", "b", "c")
		require.Equal(t, []string{"a", "b"}, franz.Values(franz.Read(t, cl, 2)))
		require.Equal(t, `read 1 of 2 records of ["orders"]: timed out after 30s`, fatalMessage(t, func(tb franz.TB) { franz.Read(tb, cl, 2) }))
		require.Empty(t, franz.ReadAll(t, c, "bills"))
		require.Contains(t, fatalMessage(t, func(tb franz.TB) { franz.ReadAll(tb, c, "ordres") }), `did you mean "orders"?`)

		c.Net().Intercept([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.AllNodes}, kmsg.Produce.Int16(), brokersim.HoldResponse)
		require.Contains(t, fatalMessage(t, func(tb franz.TB) { franz.Write(tb, cl, "orders", "d") }), `wrote 0 of 1 records to "orders"`)
		cl.Close()
		_, err := franz.Poll(t.Context(), cl, 5)
		require.ErrorIs(t, err, kgo.ErrClientClosed)
	})
}

func TestAudit_ReportsLostAndDuplicateRecords(t *testing.T) {
	withOneBroker(t, func(t *testing.T, c *brokertest.C, h *history.Records) {
		franz.Write(t, franz.Client(t, c, franz.Report(h, "shop", franz.ByValue)), "orders", "pizza")
		_, err := kadm.NewClient(franz.Client(t, c)).DeleteTopic(t.Context(), "orders")
		require.NoError(t, err)
		c.CreateTopic("orders", 1, 1)
		franz.Write(t, franz.Client(t, c, franz.Report(h, "till", franz.ByValue)), "orders", "soup", "soup")
		franz.Audit(t, c, h, franz.ByValue, "orders")
		require.EqualError(t, errors.Join(h.Broken()...), `doubled: "soup" is at offset 0 of orders-0 and again at offset 1 of orders-0
lost: "pizza" of shop was acknowledged at offset 0 of orders-0, and the audit has read to the end without it`)
	})
}

func TestGoroutinesThatShareAClientAreInOrder(t *testing.T) {
	withOneBroker(t, func(t *testing.T, c *brokertest.C, h *history.Records) {
		cl, each := franz.Client(t, c, franz.Report(h, "shop", franz.ByKey)), 2000
		var all sync.WaitGroup
		for g := range 4 {
			all.Go(func() {
				for i := range each {
					cl.Produce(t.Context(), &kgo.Record{Topic: "bills", Key: []byte(strconv.Itoa(g*each + i))}, nil)
				}
			})
		}
		all.Wait()
		require.NoError(t, cl.Flush(t.Context()))
		franz.Audit(t, c, h, franz.ByKey, "bills")
		require.Equal(t, history.Counts{Sent: 4 * each, Acked: 4 * each, Read: 4 * each}, h.Count())
	})
}

func TestWhatWasNotPromisedIsNotLost(t *testing.T) {
	withOneBroker(t, func(t *testing.T, c *brokertest.C, h *history.Records) {
		shop := franz.Client(t, c, franz.Report(h, "shop", franz.ByValue), kgo.TransactionalID("shop"))
		for _, commit := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
			require.NoError(t, shop.BeginTransaction())
			franz.Write(t, shop, "orders", fmt.Sprint(commit))
			require.NoError(t, shop.EndTransaction(t.Context(), commit))
		}
		franz.Write(t, franz.Client(t, c, franz.Report(h, "till", franz.ByValue), kgo.RequiredAcks(kgo.NoAck()), kgo.DisableIdempotentWrite()), "bills", "a")
		franz.Audit(t, c, h, franz.ByValue, "orders")
		require.Equal(t, history.Counts{Sent: 3, Read: 1, Unknown: 2}, h.Count())
	})
}

func TestADirtyReadIsNamed(t *testing.T) {
	withOneBroker(t, func(t *testing.T, c *brokertest.C, h *history.Records) {
		tx := franz.ReportTransactions(h, "shop", franz.ByValue)
		require.ErrorContains(t, tx.End(t.Context(), kgo.TryCommit), "to its options")
		shop := franz.Client(t, c, tx, kgo.TransactionalID("shop"))
		require.NoError(t, shop.BeginTransaction())
		franz.Write(t, shop, "orders", "pizza")
		franz.Read(t, franz.Client(t, c, franz.Report(h, "kitchen", franz.ByValue), kgo.ConsumeTopics("orders")), 1)
		require.Contains(t, fatalMessage(t, func(tb franz.TB) { franz.ReadAll(tb, c, "orders") }), "is a transaction open")
		require.NoError(t, tx.End(t.Context(), kgo.TryAbort))
		require.EqualError(t, errors.Join(h.Broken()...), `dirty read: kitchen read "pizza" at offset 0 of orders-0, though transaction 1 of shop was aborted`)
	})
}

func TestASessionReportsItsInputs(t *testing.T) {
	withOneBroker(t, func(t *testing.T, c *brokertest.C, h *history.Records) {
		franz.Write(t, franz.Client(t, c), "orders", "pizza")
		tx := franz.ReportTransactions(h, "billing", franz.ByValue)
		s := franz.Session(t, c, tx, kgo.TransactionalID("billing"), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
		bill := func(commit kgo.TransactionEndTry) {
			orders := franz.Read(t, s.Client(), 1)
			require.NoError(t, s.Begin())
			franz.Write(t, s.Client(), "bills", franz.Values(orders)...)
			committed, err := tx.EndSession(t.Context(), s, commit)
			require.NoError(t, err)
			require.EqualValues(t, commit, committed)
		}
		bill(kgo.TryAbort)
		bill(kgo.TryCommit)
		franz.Audit(t, c, h, franz.ByValue, "bills")
		require.Equal(t, history.Counts{Sent: 1, Acked: 1, Read: 2, Committed: 1, Aborted: 1}, h.Count())

		s.Client().SetOffsets(map[string]map[int32]kgo.EpochOffset{"orders": {0: {Epoch: -1}}})
		bill(kgo.TryCommit)
		require.ErrorIs(t, errors.Join(h.Broken()...), history.ErrRepeatedInput)
	})
}

func TestAMemberThatIsCutOffDoesNotHoldUpTheEnd(t *testing.T) {
	withOneBroker(t, func(t *testing.T, c *brokertest.C, _ *history.Records) {
		var cut time.Time
		t.Cleanup(func() { require.Less(t, time.Since(cut), 3*time.Second) })
		cl := franz.Client(t, c.Client("ann"), kgo.ConsumerGroup("kitchen"), kgo.ConsumeTopics("orders"))
		franz.Write(t, cl, "orders", "pizza")
		franz.Read(t, cl, 1)
		c.Client("ann").Cut()
		cut = time.Now()
	})
}

func TestReadAll_FinishesSoonAfterAPowerLoss(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Coordinators(1), brokersim.Topic("orders", 3, 3))
		franz.Write(t, franz.Client(t, c), "orders", "pizza")
		c.Broker(1).PowerOff()
		began := time.Now()
		require.Len(t, franz.ReadAll(t, c, "orders"), 1)
		require.Less(t, time.Since(began), 10*time.Second, "no dial takes as long as Cluster.Dial allows")
	})
}
