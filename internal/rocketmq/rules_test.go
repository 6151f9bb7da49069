package rocketmq

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

var now = time.UnixMilli(1_000_000)

func TestPlace_Delays(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"":                                   0,
		"DELAY\x010":                         0,
		"DELAY\x013":                         10 * time.Second,
		"DELAY\x0199":                        2 * time.Hour,
		"DELAY\x011\x02TIMER_DELAY_SEC\x019": time.Second,
		"DELAY\x010\x02TIMER_DELAY_SEC\x019": 9 * time.Second,
		"TIMER_DELAY_MS\x017":                7 * time.Millisecond,
		"TIMER_DELIVER_MS\x011000500":        500 * time.Millisecond,
		"TIMER_DELIVER_MS\x015":              0,
		"TRAN_MSG\x01true\x02PGROUP\x01g":    6 * time.Second,
		"TRAN_MSG\x01true\x02PGROUP\x01g\x02CHECK_IMMUNITY_TIME_IN_SECONDS\x0160": time.Minute,
	} {
		p, err := DefaultTimings().place(remoting.Message{Properties: remoting.ParseProperties(text)}, now)
		require.NoError(t, err, "%q", text)
		require.Equal(t, want, p.delay, "%q", text)
		require.Equal(t, want > 0, p.waits, "%q", text)
		require.NotContains(t, p.Properties, "DELAY")
	}
	for _, p := range []remoting.Properties{{"DELAY": "soon"}, {"TIMER_DELAY_SEC": fmt.Sprint(int64(math.MaxInt64))}, {"TRAN_MSG": "true"}} {
		_, err := DefaultTimings().place(remoting.Message{Properties: p}, now)
		require.Error(t, err, p)
	}
}

func TestPlaceFailed_LevelOfTheConsumer(t *testing.T) {
	m := remoting.Message{Topic: "orders", Queue: 2, Properties: remoting.Properties{}}
	require.Equal(t, 10*time.Second, DefaultTimings().Scaled(2).placeFailed(m, "g", 2, 16).delay)
	p := DefaultTimings().placeFailed(m, "g", -1, 16)
	require.Equal(t, queue{"%DLQ%g", 0}, queue{p.Topic, p.Queue})
	require.False(t, p.waits)
}

func TestPhysicalOffset_LocatesTheMessage(t *testing.T) {
	for q, origin := range map[queue]string{{"orders", maxQueues - 1}: "orders", {"%RETRY%g", 0}: "orders", {"%RETRY%other", 0}: "%RETRY%other"} {
		found, offset := locate(physicalOffset(q, 1<<offsetBits-1, "g"), origin, "g")
		require.Equal(t, q, found)
		require.EqualValues(t, int64(1<<offsetBits-1), offset)
	}
}

func TestLocks_EndByReleaseOrExpiry(t *testing.T) {
	var ls locks
	key := lockKey{"g", queue{"orders", 0}}
	require.True(t, ls.acquire(key, "ann", now))
	ls.release(key, "bob")
	require.False(t, ls.acquire(key, "bob", now.Add(lockLifetime-1)))
	require.False(t, ls.anyHeld("g", now.Add(lockLifetime)))
	require.True(t, ls.acquire(key, "bob", now.Add(lockLifetime)))
	ls.release(key, "bob")
	require.True(t, ls.acquire(key, "ann", now.Add(lockLifetime)))
}

func TestMembers_RegistrationsAreLimited(t *testing.T) {
	ms := members{}
	register := func(group string) bool {
		topics := map[string]subscription{"orders": {expression: strings.Repeat("x", maxRegistrationBytes/2)}}
		_, ok := ms.register(1, registration{consumers: map[string]map[string]subscription{group: topics}})
		return ok
	}
	require.True(t, register("first"))
	require.True(t, register("first"))
	require.False(t, register("second"))
	require.Empty(t, ms.consumersOf("second"))
}

// The index keeps nothing of a message that has a tombstone, so it does not grow with the log.
func TestIndex_ForgetsReleasedMessages(t *testing.T) {
	x := newIndex()
	for i := range int64(100) {
		r := toPendingRecord(placement{Message: remoting.Message{Topic: "orders"}, delay: time.Hour, producerGroup: "shop"}, fmt.Sprint(i), now)
		r.Offset = i
		x.apply(string(r.Key), toEntry(r))
		x.decide(decision{i, "another group", committed}, now)
		_, releases := x.due(now)
		require.Empty(t, releases)
		x.decide(decision{i, "shop", committed}, now)
		_, releases = x.due(now)
		require.Len(t, releases, 1)
		x.apply(string(r.Key), toEntry(tombstone(string(r.Key))))
	}
	require.Zero(t, len(x.byKey)+len(x.halves)+x.byDue.Len())
}
