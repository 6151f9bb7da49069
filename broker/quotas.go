package broker

// This file enforces client quotas. A request over quota is still executed and gets its response immediately. The
// response carries a throttle time, and the connection's next request waits for that long (KIP-219). Each broker
// counts separately, and never on the INTERNAL listener. The file also has the replication throttle.

import (
	"math"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/quota"
	"github.com/brokersim/brokersim/wire"
)

// requestCost is the fixed charge of one request against request_percentage, in percent of a second: 100 µs. The real
// time is not measured, because work takes no virtual time, and in real time a test would depend on its machine.
const requestCost = 0.01

// clientQuotas tracks the clients' usage of this broker against their quotas.
type clientQuotas struct {
	images *images
	config func() *metadata.BrokerConfig
	events event.Sink
	node   string

	mu     sync.Mutex
	ledger quota.UsageTracker
}

// appliesTo reports whether any quota may apply to a connection. In a cluster without quotas, this is the only check.
func (c *clientQuotas) appliesTo(conn *wire.Conn) bool {
	return c.images.published.Load().HasQuotas() && conn.Listener() != metadata.InternalListener
}

// Of returns the quota with this key that applies to a request, if there is one.
func (c *clientQuotas) Of(r *wire.Request, key string) (quota.Quota, bool) {
	if !c.appliesTo(r.Conn) {
		return quota.Quota{}, false
	}
	client := ""
	if r.ClientID != nil {
		client = *r.ClientID
	}
	q, ok := quota.OfUser(c.images.published.Load(), key, userOf(r.Conn), client)
	q.Limit.Burst = burstOf(c.config(), key)
	return q, ok
}

// burstOf returns how much of a quota an idle client may use at once, as time at its rate. Kafka measures a rate over its
// complete windows, and mutations over all of them.
func burstOf(c *metadata.BrokerConfig, key string) time.Duration {
	windows, length := max(1, c.QuotaWindows-1), c.QuotaWindow
	if key == metadata.ControllerMutationRate {
		windows, length = c.MutationWindows, c.MutationWindow
	}
	return min(time.Duration(windows), math.MaxInt64/length) * length
}

// Charge charges n units against q and returns the throttle time.
func (c *clientQuotas) Charge(q quota.Quota, take quota.TakeFunc, n float64) time.Duration {
	c.mu.Lock()
	delay, report := c.ledger.Charge(q, take, n, time.Now())
	c.mu.Unlock()
	if report {
		c.events.Emit(event.Event{Kind: event.ClientThrottled, Node: c.node, Part: -1,
			Data: map[string]any{"client": q.Client, "quota": q.Party.Key, "delay": delay}})
	}
	return delay
}

// meter calls handle, charges the request against its quotas, and puts the longest throttle time into the reply. For
// quotas that only the handler can charge, the handler passes the throttle time in Reply.Mute.
func (c *clientQuotas) meter(r *wire.Request, handle func() wire.Reply) (reply wire.Reply) {
	var delay time.Duration
	if r.Key == kmsg.Produce.Int16() {
		if q, ok := c.Of(r, metadata.ProducerByteRate); ok {
			delay = c.Charge(q, (*quota.Bucket).Take, float64(r.Size))
		}
	}
	if delay == 0 || guard.EffectBeforeThrottle.Holds() {
		reply = handle()
	} else {
		reply = reject(r, kerr.RequestTimedOut.Code)
	}
	if q, ok := c.Of(r, metadata.RequestPercentage); ok && !reply.None { // as in Kafka, acks=0 is exempt
		delay = max(delay, c.Charge(q, (*quota.Bucket).TakeForgiving, requestCost))
	}
	if delay = max(delay, reply.Mute); delay == 0 {
		return reply
	}
	reply.Mute, reply.Response = delay, withThrottle(reply.Response, delay)
	if later := reply.Later; later != nil {
		reply.Later = func() kmsg.Response { return withThrottle(later(), delay) }
	}
	return reply
}

func withThrottle(resp kmsg.Response, delay time.Duration) kmsg.Response {
	if t, ok := resp.(kmsg.SetThrottleResponse); ok {
		t.SetThrottle(int32(delay.Milliseconds()))
	}
	return resp
}

// throttleConnection charges a new connection against the connection rate quota of its IP address. If that is
// exceeded, it returns how long to hold the connection before closing it (KIP-612).
func (c *clientQuotas) throttleConnection(conn *wire.Conn) time.Duration {
	if !c.appliesTo(conn) {
		return 0
	}
	q, ok := quota.OfAddress(c.images.published.Load(), clientIP(conn).String())
	if !ok {
		return 0
	}
	q.Limit.Burst = burstOf(c.config(), metadata.ConnectionCreationRate)
	return min(c.Charge(q, (*quota.Bucket).TakeIfFits, 1), time.Second)
}

// throttleRecheck is the longest that a throttled replica waits before it checks the throttle again, since the rate
// may have been raised.
const throttleRecheck = 250 * time.Millisecond

// A throttle implements replication.Throttle. A broker has one for its leaders and one for its followers.
type throttle struct {
	rate func() int64 // the currently configured bytes per second

	mu     sync.Mutex
	bucket quota.Bucket
}

func (t *throttle) On() bool { return t.rate() < math.MaxInt64 }

func (t *throttle) Allow(n int, now time.Time) (allowed int, wait time.Duration) {
	if wait := t.take(0, now); wait > 0 {
		return 0, min(wait, throttleRecheck)
	}
	return t.limit().AtOnce(n), 0
}

func (t *throttle) Count(n int, now time.Time) { t.take(n, now) }

func (t *throttle) take(n int, now time.Time) time.Duration {
	limit := t.limit()
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.bucket.Take(limit, float64(n), now)
}

func (t *throttle) limit() quota.Limit {
	return quota.Limit{Rate: float64(t.rate()), Burst: time.Second}
}
