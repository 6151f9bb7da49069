package broker

// Client quotas. A request is carried out and answered at once; the answer names a delay, and the
// connection's next request waits for that long (KIP-219). Each broker counts by itself, and never on
// the listener for brokers.

import (
	"net/netip"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/quota"
	"github.com/brokersim/brokersim/wire"
)

// requestCost is what a request counts for request_percentage, in percent of a second: 100 µs. It is not
// measured: in virtual time work takes none, and in real time a test would depend on its machine.
const requestCost = 0.01

// clientQuotas counts what clients use of this broker.
type clientQuotas struct {
	images *images
	events event.Sink
	node   string

	mu     sync.Mutex
	ledger quota.Ledger
}

// apply reports whether any quota may count for a connection. A cluster without quotas asks no more.
func (c *clientQuotas) apply(conn *wire.Conn) bool {
	return c.images.published.Load().HasQuotas() && conn.Listener() != metadata.InternalListener
}

// of returns the quota with this key that counts for a request, if there is one.
func (c *clientQuotas) of(r *wire.Request, key string) (quota.Quota, bool) {
	if !c.apply(r.Conn) {
		return quota.Quota{}, false
	}
	client := ""
	if r.ClientID != nil {
		client = *r.ClientID
	}
	return quota.OfClient(c.images.published.Load(), key, client)
}

// charge counts n units and returns the delay.
func (c *clientQuotas) charge(q quota.Quota, take quota.Rule, n float64) time.Duration {
	c.mu.Lock()
	delay, news := c.ledger.Charge(q, take, n, time.Now())
	c.mu.Unlock()
	if news {
		c.events.Emit(event.Event{Kind: event.ClientThrottled, Node: c.node, Part: -1,
			Data: map[string]any{"client": q.Client, "quota": q.Party.Key, "delay": delay}})
	}
	return delay
}

// meter has a request handled, counts it, and puts the longest of its delays into the reply. What only
// a handler can count, the handler has left in Reply.Mute.
func (c *clientQuotas) meter(r *wire.Request, handle func() wire.Reply) (reply wire.Reply) {
	var delay time.Duration
	if r.Key == kmsg.Produce.Int16() {
		if q, ok := c.of(r, metadata.ProducerByteRate); ok {
			delay = c.charge(q, (*quota.Bucket).Take, float64(r.Size))
		}
	}
	if delay == 0 || guard.EffectBeforeThrottle.Holds() {
		reply = handle()
	} else {
		reply = refusal(r, kerr.RequestTimedOut.Code)
	}
	if q, ok := c.of(r, metadata.RequestPercentage); ok && !reply.None { // as in Kafka, acks=0 is exempt
		delay = max(delay, c.charge(q, (*quota.Bucket).TakeForgiving, requestCost))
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

// turnAway counts a new connection. If its address has made too many, it returns how long to hold it
// before it is closed (KIP-612). Clients in memory have no address, and count as 127.0.0.1.
func (c *clientQuotas) turnAway(conn *wire.Conn) time.Duration {
	if !c.apply(conn) {
		return 0
	}
	ip := "127.0.0.1"
	if from, err := netip.ParseAddrPort(conn.RemoteAddr().String()); err == nil {
		ip = from.Addr().Unmap().String()
	}
	q, ok := quota.OfAddress(c.images.published.Load(), ip)
	if !ok {
		return 0
	}
	return min(c.charge(q, (*quota.Bucket).TakeIfFits, 1), time.Second)
}
