package brokersim

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/internal/network"
)

// A Link is one client's own way to the brokers and to the doors of [ZooKeeper], so that this client can
// fail while the others go on. Faults that name [Clients] apply to it, too.
type Link struct {
	c    *Cluster
	name string
	host *network.Host
	life context.Context // ends with Kill
	end  context.CancelFunc
}

// links holds the newest link of each client.
type links struct {
	mu  sync.Mutex // held across the death and revival of a host, which do not wait
	all map[End]*Link
}

func (ls *links) ends() []End {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	return slices.Sorted(maps.Keys(ls.all))
}

// killed returns the names of the clients that have no living link.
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
// After a Kill it returns a fresh link, for the program's next start. That one meets the faults that are
// still in force for the name, and the killed one stays dead.
func (c *Cluster) Client(name string) *Link {
	c.links.mu.Lock()
	defer c.links.mu.Unlock()
	host := c.network.Host(network.Client(name))
	if l := c.links.all[End(host.Name())]; l != nil && l.life.Err() == nil {
		return l
	}
	host.Revive()
	l := &Link{c: c, name: name, host: host}
	l.life, l.end = context.WithCancel(context.Background())
	c.links.all[l.End()] = l
	return l
}

// End returns the client's end of the [Network], for faults between it and some of the nodes.
func (l *Link) End() End { return End(l.host.Name()) }

// Addrs is [Cluster.Addrs]. With it a link can stand in for its cluster where a client is set up.
func (l *Link) Addrs() []string { return l.c.Addrs() }

// Dial is [Cluster.Dial] for this client. Once that is killed, the error wraps net.ErrClosed.
func (l *Link) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	if l.life.Err() == nil {
		alive, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(l.life, cancel)()
		conn, err := l.c.dial(alive, l.host, network, addr)
		if l.life.Err() == nil {
			return conn, err
		}
		if err == nil {
			conn.Close()
		}
	}
	clock.Sleep(ctx, errorTakes)
	return nil, fmt.Errorf("client %s is killed: %w", l.name, net.ErrClosed)
}

// Kill ends the client's process as far as the cluster can tell: its connections are reset and it gets
// no others, so it cannot commit, abort or leave its group. Its goroutines go on until it is closed.
// For a death that not even its connections show, Cut first. Kill emits event.ClientKilled, which is
// the cause of the event for each member of the client whose session then times out.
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
