package rocketmq

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// hold adds a message to the index and its cache.
func hold(x *index, offset int64, topic, producerGroup string, delay time.Duration) *entry {
	r := toPendingRecord(placement{Message: remoting.Message{Topic: topic}, delay: delay, producerGroup: producerGroup}, fmt.Sprint(offset), now)
	r.Offset = offset
	e := toEntry(r)
	x.apply(e.key, e)
	x.cache.add(e, r)
	return e
}

// The index keeps nothing of a message that has a tombstone, so it does not grow with the log.
func TestIndex_ForgetsReleasedMessages(t *testing.T) {
	x := newIndex()
	for i := range int64(100) {
		e := hold(x, i, "orders", "shop", time.Duration(i%2)*time.Hour)
		x.decide(decision{i, "another group", committed}, now)
		require.Empty(t, x.due(now))
		x.decide(decision{i, "shop", committed}, now)
		require.Len(t, x.due(now), 1)
		x.apply(e.key, toEntry(tombstone(e.key)))
	}
	require.Zero(t, len(x.byKey)+len(x.halves)+x.byDue.Len()+len(x.toAsk)+len(x.cache.records)+x.cache.bytes)
}

func TestIndex_ReleasesByDestinationInTheOrderOfDueTimes(t *testing.T) {
	x := newIndex()
	late, other, early := hold(x, 0, "orders", "", 3*time.Second), hold(x, 1, "other", "", 2*time.Second), hold(x, 2, "orders", "", time.Second)
	require.Empty(t, x.due(now.Add(time.Second-1)))
	require.Equal(t, [][]*entry{{early, late}, {other}}, x.due(now.Add(3*time.Second)))
}

func TestIndex_AsksFifteenTimesAndThenAbandons(t *testing.T) {
	x := newIndex()
	e := hold(x, 0, "orders", "shop", 0)
	for ; e.checks < 15; e.checks++ {
		require.Empty(t, x.due(now))
		require.Equal(t, []*entry{e}, slices.Collect(dueBy(x.toAsk["shop"], now)))
		_, scheduled := x.next()
		require.False(t, scheduled, "a message that waits for a producer needs no timer")
		x.reschedule(e, now)
	}
	require.Equal(t, [][]*entry{{e}}, x.due(now))
	x.decide(decision{0, "shop", committed}, now)
	require.Equal(t, queue{topic: "TRANS_CHECK_MAX_TIME_TOPIC"}, e.destination(), "the decision is too late")
	require.Equal(t, remoting.Properties{"REAL_TOPIC": "orders", "TRANSACTION_CHECK_TIMES": "15"}, e.released(x.cache.message(e), e.destination(), now).Properties)
}

func TestCache_PlansFewReadsAndStaysWithinItsLimit(t *testing.T) {
	const size = 64 << 10
	entries := make([]*entry, 3*maxCacheBytes/size)
	for i := range entries {
		entries[i] = &entry{offset: int64(i * 7919 % len(entries)), size: size} // not in the order of the log
	}
	c, loads := cache{records: map[*entry][]byte{}}, 0
	for ; len(entries) > 0; entries = entries[128:] {
		runs := c.plan(entries[:128], slices.Values(entries[128:]), readAheadBytes)
		loads += min(len(runs), 1)
		for _, e := range slices.Concat(runs...) {
			c.records[e], c.bytes = []byte{}, c.bytes+size
		}
		require.LessOrEqual(t, c.bytes, maxCacheBytes)
		require.False(t, slices.ContainsFunc(entries[:128], func(e *entry) bool { return !c.has(e) }))
	}
	require.Equal(t, 3*maxCacheBytes/readAheadBytes, loads)

	a, b, far := &entry{offset: 1, size: 100}, &entry{offset: 90, size: 100}, &entry{offset: 900, size: 100}
	require.Equal(t, [][]*entry{{a, b}, {far}}, c.plan([]*entry{far, b}, slices.Values([]*entry{a, b}), readAheadBytes))
}
