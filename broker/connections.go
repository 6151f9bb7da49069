package broker

// This file enforces the configs that limit the connections of clients. As in Kafka, a connection beyond the broker's limits
// waits, and one beyond the limit of its address is closed. The INTERNAL listener has no limits.

import (
	"fmt"
	"math"
	"net/netip"
	"sync"
	"time"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/quota"
	"github.com/brokersim/brokersim/wire"
)

const (
	// connectionRecheck is how often a waiting connection checks the limits again.
	connectionRecheck = 20 * time.Millisecond
	// connectionWait limits that wait. Nothing is read meanwhile, so connections that clients have abandoned would pile up.
	connectionWait = 30 * time.Second
)

// connections counts the admitted connections of clients. Its zero value is ready to use.
type connections struct {
	mu       sync.Mutex
	admitted map[*wire.Conn]netip.Addr
	byIP     map[netip.Addr]int
	rate     quota.Bucket
}

// An admission is the decision about a new connection.
type admission uint8

const (
	admitted admission = iota
	brokerIsFull
	tooFast
	addressIsFull
)

// admit counts a connection if the limits allow it.
func (cs *connections) admit(conn *wire.Conn, ip netip.Addr, c *metadata.BrokerConfig, now time.Time) admission {
	ofAddress, ok := c.MaxConnectionsByIP[ip]
	if !ok {
		ofAddress = c.MaxConnectionsPerIP
	}
	if len(c.MaxConnectionsByIP) == 0 && ofAddress == 0 { // The options have this value, and New has warned of it.
		ofAddress = math.MaxInt32
	}
	cs.mu.Lock()
	defer cs.mu.Unlock()
	switch rate := (quota.Limit{Rate: float64(c.MaxConnectionRate), Burst: time.Second}); {
	case len(cs.admitted) >= c.MaxConnections:
		return brokerIsFull
	case c.MaxConnectionRate == 0 || c.MaxConnectionRate < math.MaxInt32 && cs.rate.TakeIfFits(rate, 1, now) > 0:
		return tooFast
	case cs.byIP[ip] >= ofAddress:
		return addressIsFull
	}
	if cs.admitted == nil {
		cs.admitted, cs.byIP = map[*wire.Conn]netip.Addr{}, map[netip.Addr]int{}
	}
	cs.admitted[conn] = ip
	cs.byIP[ip]++
	return admitted
}

// forget stops counting a connection that has ended.
func (cs *connections) forget(conn *wire.Conn) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if ip, ok := cs.admitted[conn]; ok {
		delete(cs.admitted, conn)
		if cs.byIP[ip]--; cs.byIP[ip] == 0 {
			delete(cs.byIP, ip)
		}
	}
}

// admitConnection is wire.ServerConfig.TurnAway. It waits until the limits allow a new connection, or reject it.
func (b *Broker) admitConnection(conn *wire.Conn) time.Duration {
	const atOnce = time.Nanosecond
	if hold := b.quotas.throttleConnection(conn); hold > 0 || conn.Listener() == metadata.InternalListener {
		return hold
	}
	for ip, began, reported := clientIP(conn), time.Now(), false; ; {
		switch c := b.cfg.config(); b.connections.admit(conn, ip, c, time.Now()) {
		case admitted:
			return 0
		case addressIsFull:
			b.Refused(conn, wire.Rejection{What: "a further connection", Why: "its address has as many as max.connections.per.ip, or its override, allows"})
			return atOnce
		case brokerIsFull:
			if !reported {
				b.reportAcceptBlocked(fmt.Errorf("the broker has as many connections as max.connections=%d allows", c.MaxConnections))
			}
			reported = true
		case tooFast:
		}
		if time.Since(began) >= connectionWait {
			b.Refused(conn, wire.Rejection{What: "a further connection", Why: fmt.Sprintf("max.connections or max.connection.creation.rate has kept it waiting for %v", connectionWait)})
			return atOnce
		}
		if clock.Sleep(b.ctx, connectionRecheck) != nil || b.cfg.Gate.Pass() != nil {
			return atOnce
		}
	}
}
