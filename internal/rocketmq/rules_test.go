package rocketmq

import (
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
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
		"TIMER_DELAY_SEC\x019\x02TIMER_OUT_MS\x015":                               0, // a consumer forwards a timer message
		"TRAN_MSG\x01true\x02PGROUP\x01g":                                         6 * time.Second,
		"TRAN_MSG\x01true\x02PGROUP\x01g\x02CHECK_IMMUNITY_TIME_IN_SECONDS\x0160": time.Minute,
	} {
		p, err := DefaultTimings().place(remoting.Message{Properties: remoting.ParseProperties(text)}, now)
		require.NoError(t, err, "%q", text)
		require.Equal(t, want, p.delay, "%q", text)
		require.Equal(t, want > 0, p.waits, "%q", text)
		require.Equal(t, want > 0, p.Properties["REAL_QID"] == "0", "%q", text)
	}
	for _, p := range []remoting.Properties{{"DELAY": "soon"}, {"TIMER_DELAY_SEC": fmt.Sprint(int64(math.MaxInt64))}, {"TRAN_MSG": "true"}} {
		_, err := DefaultTimings().place(remoting.Message{Properties: p}, now)
		require.Error(t, err, p)
	}
}

func TestPlaceFailed_LevelOfTheConsumer(t *testing.T) {
	m := remoting.Message{Topic: "orders", Queue: 2, Properties: remoting.Properties{}}
	require.Equal(t, 10*time.Second, DefaultTimings().Scaled(2).placeFailed(m, "id", "g", 2, 16).delay)
	p := DefaultTimings().placeFailed(m, "id", "g", -1, 16)
	require.Equal(t, queue{"%DLQ%g", 0}, queue{p.Topic, p.Queue})
	require.False(t, p.waits)
}

// RocketMQ 5.3.3 delivers the same properties.
func TestPlace_KeepsAndAddsProperties(t *testing.T) {
	type props = remoting.Properties
	for _, tc := range []struct{ sent, stored props }{
		{props{"DELAY": "99", "TIMER_DELAY_MS": "5"}, props{"DELAY": "18"}},
		{props{"TIMER_DELAY_SEC": "2"}, props{"TIMER_DELAY_SEC": "2", "TIMER_ENQUEUE_MS": "1000000", "TIMER_OUT_MS": "1002000", "TIMER_DEQUEUE_MS": "1000000"}},
		{props{"TRAN_MSG": "true", "PGROUP": "g", "UNIQ_KEY": "id"}, props{"TRAN_MSG": "true", "PGROUP": "g", "UNIQ_KEY": "id", "__transactionId__": "id"}},
	} {
		p, err := DefaultTimings().place(remoting.Message{Topic: "orders", Queue: 2, Properties: tc.sent}, now)
		require.NoError(t, err)
		tc.stored["REAL_TOPIC"], tc.stored["REAL_QID"] = "orders", "2"
		require.Equal(t, tc.stored, new(entry).released(p.Message, queue{"orders", 2}, now).Properties)
	}
}

// If a retry became a half message again, it would wait for a producer that has long decided.
func TestPlace_RetryOfACommittedMessageIsNoHalfMessage(t *testing.T) {
	m := remoting.Message{Attempts: 1, Properties: remoting.Properties{"TRAN_MSG": "true", "PGROUP": "g", "DELAY": "3"}}
	p, err := DefaultTimings().place(m, now)
	require.NoError(t, err)
	require.Empty(t, p.producerGroup)
	require.Equal(t, 10*time.Second, p.delay)
}

func TestPlaceFailed_RetriesLaterEachTimeAndThenGivesUp(t *testing.T) {
	timings := DefaultTimings()
	m := remoting.Message{Topic: "orders", Queue: 2, Properties: remoting.Properties{"TIMER_DELIVER_MS": "5"}}
	for attempt := range 16 {
		p := timings.placeFailed(m, fmt.Sprint("id ", attempt), "g", 0, 16)
		require.Equal(t, timings.DelayLevels[attempt+2], p.delay)
		require.Equal(t, remoting.Message{Topic: "%RETRY%g", Attempts: int32(attempt + 1), Properties: remoting.Properties{
			"RETRY_TOPIC": "orders", "ORIGIN_MESSAGE_ID": "id 0", "DELAY": fmt.Sprint(attempt + 3), "REAL_TOPIC": "%RETRY%g", "REAL_QID": "0",
		}}, p.Message)
		m = p.Message
	}
	p := timings.placeFailed(m, "last", "g", 0, 16)
	require.Equal(t, []any{"%DLQ%g", false, "0"}, []any{p.Topic, p.waits, p.Properties["DELAY"]})
}

func TestAppendForClient_DisplacesNoProperty(t *testing.T) {
	full := remoting.Properties{"z": strings.Repeat("x", remoting.MaxPropertiesBytes-3)}
	got, err := remoting.ParseMessages(appendForClient(nil, remoting.Message{Properties: maps.Clone(full)}, netip.MustParseAddrPort("127.0.0.1:1")))
	require.NoError(t, err)
	require.Equal(t, full, got[0].Properties)
}

func TestTagFilter(t *testing.T) {
	for expression, want := range map[string]string{"*": "A B AB ", " * ": "A B AB ", "": "A B AB ", "A": "A", " B||A || ": "A B", "A|B": "", "a": ""} {
		filter, err := parseFilter("TAG", expression)
		require.NoError(t, err)
		passed := slices.DeleteFunc([]string{"A", "B", "AB", ""}, func(tag string) bool { return !filter.matches(tag) })
		require.Equal(t, want, strings.Join(passed, " "), "%q", expression)
	}
	_, err := parseFilter("SQL92", "a > 1")
	require.ErrorContains(t, err, "SQL")
}

func TestGroupSubscriptions_NewestVersionAndLastTopicsWin(t *testing.T) {
	gs := groupSubscriptions{}
	gs.update("g", map[string]subscription{"orders": {expression: "A", version: 2}, "other": {}})
	gs.update("g", map[string]subscription{"orders": {expression: "B", version: 1}})
	require.Equal(t, map[string]subscription{"orders": {expression: "A", version: 2}}, gs["g"])
	gs.update("g", map[string]subscription{"orders": {expression: "C", version: 3}})
	require.Equal(t, "C", gs["g"]["orders"].expression)
}

func TestMembers_Disagreement(t *testing.T) {
	type topics = map[string]subscription
	for _, tc := range []struct {
		client, consumeType string
		topics              topics
		want                disagreement
	}{
		{"bob", "", topics{"orders": {expression: "B||A || B", version: 9}, "%RETRY%g": {}}, disagreement{}},
		{"bob", "", topics{"orders": {expression: "A"}}, disagreement{"orders", "bob", "A", "ann", "A || B"}},
		{"bob", "", topics{"other": {}}, disagreement{"orders", "bob", "", "ann", "A || B"}},
		{"bob", pullConsumer, topics{"other": {}}, disagreement{}},
		{"ann", "", topics{"orders": {}}, disagreement{}}, // the same client on a new connection
	} {
		ms := members{}
		ms.register(1, registration{clientID: "ann", consumers: map[string]topics{"g": {"orders": {expression: "A || B"}}}})
		ms.register(2, registration{clientID: tc.client, consumers: map[string]topics{"g": tc.topics}, styles: map[string]style{"g": {consumeType: tc.consumeType}}})
		got, found := ms.disagreement(2, "g")
		require.Equal(t, tc.want, got)
		require.Equal(t, tc.want != disagreement{}, found)
	}
}

func TestProgress_RateIsThatOfTheLastPeriod(t *testing.T) {
	p := newProgress()
	p.noteSend("orders", 30, now)
	p.noteSend("other", 10, now)
	require.Zero(t, p.rate(flow{}, now))
	require.Equal(t, []float64{3, 4}, []float64{p.rate(flow{topic: "orders"}, now.Add(ratePeriod)), p.rate(flow{}, now.Add(ratePeriod))})
	require.Zero(t, p.rate(flow{}, now.Add(2*ratePeriod)))
}

func TestPhysicalOffset_LocatesTheMessage(t *testing.T) {
	topics := map[string]*topicInfo{}
	for i, topic := range []string{"orders", "%RETRY%g", "%RETRY%other"} {
		topics[topic] = &topicInfo{base: physicalBase([16]byte{15: byte(i)}), leaders: make([]string, maxQueues)}
	}
	for topic, info := range topics {
		for _, at := range []position{{queue{topic, 0}, 0}, {queue{topic, maxQueues - 1}, 1<<offsetBits - 1}} {
			require.Equal(t, []position{at}, candidates(topics, info.physicalOffset(at.id, at.offset)))
		}
	}
	for _, physical := range []int64{0, -1, math.MinInt64, math.MaxInt64} {
		require.Empty(t, candidates(topics, physical))
	}
}

func TestLocks_EndByReleaseOrExpiry(t *testing.T) {
	var ls locks
	key := groupQueue{"g", queue{"orders", 0}}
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

func TestProgress_KeepsTheTotalsOfTwoMidnights(t *testing.T) {
	p := newProgress()
	sendOn := func(day, count int) []int64 {
		p.noteSend("orders", count, time.Date(2026, time.March, day, 12, 0, 0, 0, time.UTC))
		return []int64{p.totals.beforeYesterday.sent, p.totals.beforeToday.sent, p.totals.now.sent}
	}
	require.Equal(t, []int64{0, 0, 1}, sendOn(1, 1))
	require.Equal(t, []int64{0, 1, 11}, sendOn(2, 10))
	require.Equal(t, []int64{1, 11, 111}, sendOn(3, 100))
	require.Equal(t, []int64{111, 111, 112}, sendOn(5, 1))
}
