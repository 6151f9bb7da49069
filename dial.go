package brokersim

import (
	"context"
	"net"
	"time"

	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/internal/network"
)

// dialPatience is how long Dial waits for an answer: as long as kgo's own
// dialer. kgo gives a dial hook a context without a deadline.
const dialPatience = 10 * time.Second

// Dial connects a client to an address that the cluster gave out, also if its host is
// [Advertise]d for others and means nothing here. It fits kgo.Dialer and the dial hooks of
// other clients. With [InMemoryClients] clients need it; otherwise they may dial by themselves
// whatever they can resolve. If nobody answers, Dial gives up after ten seconds.
func (c *Cluster) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	return c.dial(ctx, c.clients, network, addr)
}

// Dials returns how often clients have tried to connect through [Cluster.Dial] or a living [Link].
func (c *Cluster) Dials() int { return int(c.dials.Load()) }

func (c *Cluster) dial(ctx context.Context, from *network.Host, network, addr string) (net.Conn, error) {
	c.dials.Add(1)
	ctx, cancel := context.WithTimeout(ctx, dialPatience)
	defer cancel()
	addr = c.behind(addr)
	if c.cfg.inMemory {
		conn, err := from.DialContext(ctx, network, addr)
		if err != nil {
			clock.Sleep(ctx, errorTakes) // or a client that dials again at once would stop virtual time
		}
		return conn, err
	}
	if from != c.clients {
		return from.DialTCP(ctx, network, addr)
	}
	var d net.Dialer // a socket that no host claims belongs to Clients
	return d.DialContext(ctx, network, addr)
}

// behind returns where the broker listens that clients are told to find at addr. Other
// addresses remain what they are.
func (c *Cluster) behind(addr string) string {
	for _, b := range c.brokers() {
		for _, a := range b.addresses {
			if a.Advertised() == addr {
				return a.Bound()
			}
		}
	}
	return addr
}
