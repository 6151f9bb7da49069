package clustertest

import (
	"context"
	"fmt"
	"net"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
)

// Client returns a franz-go client that refreshes its metadata without delay. It keeps franz-go's default
// timeouts and retry limits, so that extra retries do not hide a broker's errors.
func Client(t testing.TB, c *brokertest.C, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	return client(t, opts, franz.Reach(c))
}

func client(t testing.TB, opts, reach []kgo.Opt) *kgo.Client {
	t.Helper()
	cl, err := kgo.NewClient(slices.Concat(opts, franz.Eager(), reach)...)
	require.NoError(t, err)
	t.Cleanup(cl.Close)
	return cl
}

// Producer returns a Client whose default topic is "orders".
func Producer(t testing.TB, c *brokertest.C, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	return Client(t, c, append(opts, kgo.DefaultProduceTopic("orders"))...)
}

// ClientWithout returns a Client whose dials to broker b fail at once. kgo picks a random broker for metadata requests,
// and would otherwise waste a whole timeout on one that does not respond.
func ClientWithout(t testing.TB, c *brokertest.C, b *brokersim.Broker, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		if addr == b.Addr() {
			return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.EHOSTUNREACH}
		}
		return c.Dial(ctx, network, addr)
	}
	return client(t, opts, franz.Reach(c, kgo.Dialer(dial)))
}

// NeedVirtualClients skips a test that runs group members in virtual time, unless it was built with -tags synctests.
func NeedVirtualClients(t testing.TB) {
	t.Helper()
	if !VirtualClients {
		t.Skip("kgo's members hold a mutex across waits, which stops virtual time, unless they are built with -tags synctests")
	}
}

// Produce writes one value after another and waits for each ack.
func Produce(t testing.TB, cl *kgo.Client, values ...string) {
	t.Helper()
	for _, v := range values {
		require.NoError(t, cl.ProduceSync(t.Context(), kgo.StringRecord(v)).FirstErr(), v)
	}
}

// Values returns n different values.
func Values(prefix string, n int) (all []string) {
	for i := range n {
		all = append(all, fmt.Sprintf("%s-%d", prefix, i))
	}
	return all
}

// Consume reads at least n values from the start of "orders". Unlike franz.Read, it fails the test on any fetch error,
// and it also returns any further values that arrive with the last fetch.
func Consume(t testing.TB, c *brokertest.C, n int) (values []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	cl := Client(t, c, kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	for len(values) < n {
		fetches := cl.PollFetches(ctx)
		require.NoError(t, fetches.Err0(), "after %d of %d records", len(values), n)
		fetches.EachRecord(func(r *kgo.Record) { values = append(values, string(r.Value)) })
	}
	return values
}

// RemainingRecords reads all records that orders-0 still has, for example after compaction or retention.
func RemainingRecords(t testing.TB, c *brokertest.C) (records []*kgo.Record) {
	t.Helper()
	end := committedEnd(c)
	cl := Client(t, c, kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	defer cl.Close()
	for next := int64(0); next < end; {
		fetches := cl.PollFetches(t.Context())
		require.NoError(t, fetches.Err())
		for _, r := range fetches.Records() {
			require.GreaterOrEqual(t, r.Offset, next)
			next = r.Offset + 1
			records = append(records, r)
		}
	}
	return records
}

// committedEnd returns the high watermark of orders-0 once its leader knows it. A new leader's may be behind until it
// has reached the start of its epoch (KIP-207).
func committedEnd(c *brokertest.C) (end int64) {
	c.Must(func(s brokersim.Snapshot) (bool, string) {
		p, _ := s.Partition("orders", 0)
		leader, _ := p.Replica(p.Leader)
		end = p.HighWatermark
		ahead := func(e brokersim.EpochStart) bool { return e.Offset > end }
		return leader.Leads && !slices.ContainsFunc(leader.EpochStarts, ahead), "the leader of orders-0 to know what is committed"
	})
	return end
}
