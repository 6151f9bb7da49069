package brokersim

import (
	"context"
	"fmt"
	"maps"
	"math"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/observe/trace"
	"github.com/brokersim/brokersim/internal/sim/network"
)

// A Link is one client's own network path to the brokers and the [ZooKeeper] servers, so that a test can inject
// faults into this client alone. Faults that name [Clients] apply to it, too.
type Link struct {
	c    *Cluster
	name string
	host *network.Host
	life context.Context // ends with Kill
	end  context.CancelFunc

	operator bool // the client uses the INTERNAL listener; see Cluster.Operator
}

// links holds the newest link of each client.
type links struct {
	mu  sync.Mutex // held across Host.Kill and Host.Revive, which do not block
	all map[End]*Link
}

func (ls *links) ends() []End {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	return slices.Sorted(maps.Keys(ls.all))
}

// killed returns the names of the clients whose newest link is killed.
func (ls *links) killed() (names []string) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	for _, l := range ls.all {
		if l.life.Err() != nil {
			names = append(names, l.name)
		}
	}
	slices.Sort(names)
	return names
}

// Client returns the link of the client with that name, which is made on first use:
//
//	ann := c.Client("ann")
//	cl, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(ann.Dial))
//	...
//	ann.Kill()
//
// After a Kill, Client returns a new link, which represents the restarted program. Faults that are still in force
// for the name apply to the new link. The killed link stays unusable.
func (c *Cluster) Client(name string) *Link {
	c.links.mu.Lock()
	defer c.links.mu.Unlock()
	host := c.network.Host(network.Client(name))
	if l := c.links.all[End(host.Name())]; l != nil && l.life.Err() == nil {
		return l
	}
	host.Revive()
	c.env.Trace.Tap(nil).Add(trace.Entry{Kind: trace.Linked, Client: name})
	l := &Link{c: c, name: name, host: host}
	l.life, l.end = context.WithCancel(context.Background())
	c.links.all[l.End()] = l
	return l
}

// Operator is [Cluster.Client] for a tool that needs no credentials, such as the part of a test that checks the results.
// On a cluster that is secured or limits connections, the link's Addrs and Dial lead to the brokers' INTERNAL listener, which
// exists only in memory and has no TLS, SASL, ACLs, quotas or such limits. On other clusters, Operator is the same as Client.
func (c *Cluster) Operator(name string) *Link {
	l := *c.Client(name)
	l.operator = c.security != nil || c.limitsConnections()
	return &l
}

// limitsConnections reports whether the configs of any broker limit the connections of clients.
func (c *Cluster) limitsConnections() bool {
	im := c.latestImage()
	for _, b := range c.brokers() {
		configs := c.configs.In(im, b.id)
		if min(configs.MaxConnections, configs.MaxConnectionsPerIP, configs.MaxConnectionRate) < math.MaxInt32 || len(configs.MaxConnectionsByIP) > 0 {
			return true
		}
	}
	return false
}

// End returns the client's end of the [Network], for faults between it and some of the nodes.
func (l *Link) End() End { return End(l.host.Name()) }

// Addrs returns [Cluster.Addrs], so that a link can be passed in place of its cluster when setting up a client.
func (l *Link) Addrs() (addrs []string) {
	if !l.operator {
		return l.c.Addrs()
	}
	for _, b := range l.c.brokers() {
		addrs = append(addrs, b.internalAddr())
	}
	return addrs
}

// Dial is [Cluster.Dial] for this client. After Kill, it returns an error that wraps net.ErrClosed.
func (l *Link) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	if l.life.Err() == nil {
		alive, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(l.life, cancel)()
		conn, err := l.dial(alive, network, addr)
		if l.life.Err() == nil {
			return conn, err
		}
		if err == nil {
			conn.Close()
		}
	}
	clock.Sleep(ctx, errorDelay)
	return nil, fmt.Errorf("client %s is killed: %w", l.name, net.ErrClosed)
}

func (l *Link) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	if !l.operator || !strings.HasPrefix(addr, "broker-") {
		return l.c.dial(ctx, l.host, network, addr)
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, err := l.host.DialContext(ctx, network, addr)
	if err != nil {
		clock.Sleep(ctx, errorDelay) // otherwise a client that redials at once would stop virtual time
	}
	return conn, err
}

// Kill simulates a crash of the client's process. Its connections are reset and it cannot open new ones, so it
// cannot commit, abort or leave its group. Its goroutines keep running until the client is closed. To simulate a
// silent failure in which the brokers see no reset, call Cut first. Kill emits event.ClientKilled, which becomes
// the cause of the event when the client's group session times out.
func (l *Link) Kill() {
	l.c.links.mu.Lock()
	defer l.c.links.mu.Unlock()
	if l.life.Err() == nil {
		node := event.ClientNode(l.name)
		l.c.events.Emit(event.Event{Kind: event.ClientKilled, Node: node, Part: -1, Key: event.ProcessKey(node)})
		l.end()
		l.host.Kill()
	}
}

// Cut is [Network.Cut] between this client and [AllNodes].
func (l *Link) Cut() *Fault { return l.c.Net().Cut([]End{l.End()}, []End{AllNodes}) }

// Latency is [Network.Latency] between this client and [AllNodes].
func (l *Link) Latency(d, jitter time.Duration) *Fault {
	return l.c.Net().Latency([]End{l.End()}, []End{AllNodes}, d, jitter)
}

// Bandwidth is [Network.Bandwidth] between this client and each of [AllNodes].
func (l *Link) Bandwidth(bytesPerSec int) *Fault {
	return l.c.Net().Bandwidth([]End{l.End()}, []End{AllNodes}, bytesPerSec)
}

// DropConnections is [Network.DropConnections] between this client and [AllNodes].
func (l *Link) DropConnections() *Fault {
	return l.c.Net().DropConnections([]End{l.End()}, []End{AllNodes})
}

// DropIdleConnections is [Network.DropIdleConnections] between this client and [AllNodes].
func (l *Link) DropIdleConnections(idle time.Duration) *Fault {
	return l.c.Net().DropIdleConnections([]End{l.End()}, []End{AllNodes}, idle)
}
