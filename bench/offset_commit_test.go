package bench

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// BenchmarkOffsetCommit measures offset commits per second in an otherwise idle cluster. There is one group, so all
// commits go to one partition of __consumer_offsets, with three replicas in memory. Each member commits one partition
// repeatedly over its own connection, and waits for each response.
func BenchmarkOffsetCommit(b *testing.B) {
	for _, members := range []int{1, 64} {
		b.Run(fmt.Sprintf("members=%d/rf=3", members), func(b *testing.B) { offsetCommits(b, members) })
	}
}

func offsetCommits(b *testing.B, n int) {
	c := brokertest.Start(b, brokersim.InMemoryClients(), brokersim.Topic(topic, n, 1),
		brokersim.BrokerConfig("group.initial.rebalance.delay.ms=300"))
	members := newMembers(b, c, group, n)
	joinAll(b, members)
	requireOneEach(b, members)

	took := make([][]time.Duration, n)
	last := make([]string, n)
	var next atomic.Int64
	b.ReportAllocs()
	b.ResetTimer()
	forEachMember(b, members, func(ctx context.Context, i int, m *member) error {
		for {
			k := next.Add(1)
			if k > int64(b.N) {
				return nil
			}
			note, began := strconv.FormatInt(k, 10), time.Now()
			if err := m.commit(ctx, note); err != nil {
				return err
			}
			took[i], last[i] = append(took[i], time.Since(began)), note
		}
	})
	b.StopTimer()

	kept, err := committedMetadata(b.Context(), members[0].conn, group, partitionsOf(members))
	require.NoError(b, err)
	for i, m := range members {
		require.Equal(b, last[i], kept[m.owns[0]], "what member %d committed last", i)
	}
	all := slices.Concat(took...)
	require.Len(b, all, b.N)
	slices.Sort(all)
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "commits/s")
	b.ReportMetric(ms(quantile(all, 0.5)), "p50-ms")
	b.ReportMetric(ms(quantile(all, 0.99)), "p99-ms")
}

func partitionsOf(members []*member) (all []int32) {
	for _, m := range members {
		all = append(all, m.owns...)
	}
	return all
}

// joinAll lets all members join at once.
func joinAll(tb testing.TB, members []*member) {
	forEachMember(tb, members, func(ctx context.Context, _ int, m *member) error { return m.join(ctx) })
}

// forEachMember calls do for all members concurrently, and waits for all calls.
func forEachMember(tb testing.TB, members []*member, do func(ctx context.Context, i int, m *member) error) {
	errs := make([]error, len(members))
	var wg sync.WaitGroup
	for i, m := range members {
		wg.Go(func() { errs[i] = do(tb.Context(), i, m) })
	}
	wg.Wait()
	for _, err := range errs {
		require.NoError(tb, err)
	}
}
