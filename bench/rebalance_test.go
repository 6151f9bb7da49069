package bench

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// BenchmarkRebalance measures how long a large group takes to rebalance. Each member has its own in-memory connection.
// All members but one wait in JoinGroup, and the time runs from the last member's join until every member has its
// assignment. whole-ms starts at the first join, so it includes the coordinator's handling of every join; the pause
// before the last join is subtracted.
//
// The members rejoin without waiting for a heartbeat. A real client adds the time until its next one.
func BenchmarkRebalance(b *testing.B) {
	for _, n := range []int{10, 100, 1_000} {
		b.Run(fmt.Sprintf("members=%d/partitions=%d", n, n), func(b *testing.B) { rebalance(b, n) })
	}
}

func rebalance(b *testing.B, n int) {
	c := brokertest.Start(b, brokersim.InMemoryClients(), brokersim.Topic(topic, n, 1),
		brokersim.BrokerConfig("group.initial.rebalance.delay.ms=3000"))
	members := newMembers(b, c, group, n)
	joinAll(b, members)
	requireOneEach(b, members)

	leader := slices.IndexFunc(members, func(m *member) bool { return m.leads })
	require.GreaterOrEqual(b, leader, 0)
	members[0], members[leader] = members[leader], members[0] // the leader's join starts the rebalance
	const settle = 300 * time.Millisecond
	var fromLast, whole []time.Duration
	for b.Loop() {
		before := members[0].generation
		began := time.Now()
		var last time.Time
		forEachMember(b, members, func(ctx context.Context, i int, m *member) error {
			switch i {
			case 0:
			case n - 1:
				sleep(settle)
				last = time.Now()
			default:
				sleep(10 * time.Millisecond) // by then, the leader's join has arrived
			}
			return m.join(ctx)
		})
		fromLast = append(fromLast, time.Since(last))
		whole = append(whole, time.Since(began))
		requireOneEach(b, members)
		require.Equal(b, before+1, members[0].generation)
	}
	slices.Sort(fromLast)
	slices.Sort(whole)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ms(quantile(fromLast, 0.5)), "last-join-to-assigned-p50-ms")
	b.ReportMetric(ms(fromLast[len(fromLast)-1]), "max-ms")
	b.ReportMetric(ms(quantile(whole, 0.5)-settle), "whole-ms")
}
