//go:build synctests

package brokertest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/franz"
)

// A billing is a test of the group "billing", whose clients report nothing but Processed.
type billing struct {
	*C
	t    *testing.T
	tb   TB
	shop *kgo.Client
}

// runBilling runs a test with the topics "orders" and "other", and returns its output, which is "" if it passes.
func runBilling(t *testing.T, test func(billing), topicConfig ...string) (output string) {
	Virtual(t, func(t *testing.T) {
		f := run(t, func(tb TB) {
			c := Start(tb, small(brokersim.Topic("orders", 1, 1, topicConfig...), brokersim.Topic("other", 1, 1))...)
			test(billing{c, t, tb, franz.Client(tb, c)})
		})
		if f.failed {
			output = strings.Join(f.output, "\n")
		}
	})
	return output
}

func (b billing) write(n int) { franz.Write(b.tb, b.shop, "orders", make([]string, n)...) }

func (b billing) member(name string, opts ...kgo.Opt) *kgo.Client {
	return franz.Client(b.tb, b.Client(name), append(opts,
		kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(), kgo.SessionTimeout(6*time.Second))...)
}

// work reads n records, processes the first ones, and commits all of them.
func (b billing) work(cl *kgo.Client, n, processed int) {
	records := franz.Read(b.tb, cl, n)
	for _, r := range records[:processed] {
		b.History("billing").Processed(r.Topic, r.Partition, r.Offset)
	}
	require.NoError(b.t, cl.CommitRecords(context.Background(), records...))
}

func (b billing) transaction(n int, end kgo.TransactionEndTry) {
	cl := franz.Client(b.tb, b, kgo.TransactionalID("shop"))
	require.NoError(b.t, cl.BeginTransaction())
	franz.Write(b.tb, cl, "orders", make([]string, n)...)
	require.NoError(b.t, cl.EndTransaction(context.Background(), end))
}

func offsetOfOrders(offset int64) (offsets kadm.Offsets) {
	offsets.Add(kadm.Offset{Topic: "orders", At: offset, LeaderEpoch: -1})
	return offsets
}

func TestProcessed_LossesAreNamed(t *testing.T) {
	for name, c := range map[string]struct {
		test func(billing)
		want string
	}{
		"a crash after the first commit, before any report": {func(b billing) {
			b.write(5)
			b.work(b.member("ann"), 3, 0)
			b.Client("ann").Kill()
			b.work(b.member("ann"), 2, 2)
			b.Must(b.CaughtUp("billing"))
			b.CheckInvariants()
		}, `violates its invariants:\s+group billing: unprocessed: 3 records at offsets 0 to 2 of orders-0: ann committed offset 3 at [\d.]+s, and was killed at [\d.]+s\n`},
		"a session that ends": {func(b billing) {
			b.write(2)
			b.work(b.member("ann"), 2, 1)
			b.Client("ann").Cut()
			b.Must(brokersim.GroupEmpty("billing"))
		}, `the record at offset 1 of orders-0: ann committed offset 2 at [\d.]+s, and lost its session at`},
		"a commit in a transaction": {func(b billing) {
			b.write(2)
			s := franz.Session(b.tb, b, kgo.ClientID("ann"), kgo.TransactionalID("ann"), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
			for _, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
				franz.Read(b.tb, s.Client(), 2)
				require.NoError(b.t, s.Begin())
				_, err := s.End(context.Background(), end)
				require.NoError(b.t, err)
			}
			b.History("billing").Processed("orders", 0, 0)
		}, `the record at offset 1 of orders-0: client "ann" committed offset 2 at`},
		"a consumer that stops silently": {func(b billing) {
			b.write(600)
			b.work(b.member("ann"), 122, 122)
			b.CheckInvariants()
		}, `test ended:\s+group billing: unprocessed: 478 records at offsets 122 to 599 of orders-0: the test ended with the group at offset 122; the last owner was ann .*AllowBacklog`},
		"a program that never starts": {func(b billing) {
			b.History("billing").MustProcess("orders")
			b.write(2)
		}, `2 records at offsets 0 to 1 of orders-0: the test ended before the group had committed`},
		"a misspelled topic": {func(b billing) { b.History("billing").MustProcess("ordres") }, `"ordres", which does not exist.*did you mean "orders"`},
		"a consumer outside the group": {func(b billing) {
			b.write(2)
			b.History("billing").Processed("orders", 0, 0)
			commit(b.t, b.C, "billing", 2)
		}, `the record at offset 1 of orders-0: client "kgo" committed offset 2`},
		"no running replica": {func(b billing) {
			b.History("billing").MustProcess("orders")
			require.NoError(b.t, b.Broker(1).Kill())
		}, `cannot check that the records of orders-0 were processed: no replica is running`},
	} {
		t.Run(name, func(t *testing.T) { require.Regexp(t, c.want, runBilling(t, c.test)) })
	}
}

func TestProcessed_NoFalseAlarms(t *testing.T) {
	for name, test := range map[string]func(billing){
		"an allowed backlog": func(b billing) {
			b.write(5)
			b.work(b.member("ann"), 2, 2)
			b.History("billing").AllowBacklog()
			ok, why := b.CaughtUp("billing")(b.Snapshot())
			require.False(b.t, ok)
			require.Equal(b.t, "group billing to commit offset 5 of orders-0: it is at 2", why)
		},
		"markers, aborted records and another topic": func(b billing) {
			franz.Write(b.tb, b.shop, "other", "not for billing")
			for _, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit, kgo.TryAbort} {
				b.transaction(2, end)
			}
			b.work(b.member("ann", kgo.FetchIsolationLevel(kgo.ReadCommitted())), 4, 4)
			b.Must(b.CaughtUp("billing", "orders"))
		},
		"a start at the end": func(b billing) {
			b.write(5)
			ann := b.member("ann", kgo.ConsumeStartOffset(kgo.NewOffset().AtEnd()))
			b.Must(b.CaughtUp("billing"))
			b.write(2)
			b.work(ann, 2, 2)
		},
		"an administrator's reset": func(b billing) {
			b.write(6)
			ann := b.member("ann")
			b.work(ann, 2, 2)
			ann.Close()
			commit(b.t, b.C, "billing", 4)
			b.work(b.member("bob"), 2, 2)
		},
		"a seek": func(b billing) {
			b.write(6)
			ann := b.member("ann")
			b.work(ann, 2, 2)
			time.Sleep(time.Millisecond)
			b.History("billing").Reset("orders", 0, 4)
			ann.SetOffsets(map[string]map[int32]kgo.EpochOffset{"orders": {0: {Epoch: -1, Offset: 4}}})
			b.work(ann, 2, 2)
		},
		"deleted records, and the client's reset to the end": func(b billing) {
			b.write(8)
			ann := b.member("ann")
			b.work(ann, 2, 2)
			ann.Close()
			_, err := kadm.NewClient(b.shop).DeleteRecords(context.Background(), offsetOfOrders(5))
			require.NoError(b.t, err)
			bob := b.member("bob", kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
			b.Must(b.CaughtUp("billing"))
			b.write(1)
			b.work(bob, 1, 1)
		},
	} {
		t.Run(name, func(t *testing.T) { require.Empty(t, runBilling(t, test)) })
	}
}

func TestProcessed_CompactedRecordsAreNotMissed(t *testing.T) {
	require.Empty(t, runBilling(t, func(b billing) {
		for range 2 {
			var batch []*kgo.Record
			for _, key := range "aab" {
				batch = append(batch, kgo.KeyStringRecord(string(key), fmt.Sprint(time.Now())))
				batch[len(batch)-1].Topic = "orders"
			}
			require.NoError(t, b.shop.ProduceSync(context.Background(), batch...).FirstErr())
			time.Sleep(time.Minute)
		}
		left := len(franz.ReadAll(b.tb, b, "orders"))
		require.Less(t, left, 6)
		b.work(b.member("ann"), left, left)
		b.Must(b.CaughtUp("billing"))
	}, "cleanup.policy=compact", "segment.ms=1000", "min.cleanable.dirty.ratio=0.01"))
}
