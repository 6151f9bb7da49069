package brokersim

import (
	"context"
	"net"
	"time"

	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/internal/network"
)

// dialTimeout is the timeout of Dial, the same as that of kgo's default dialer. It is needed because kgo passes a
// custom dialer a context without a deadline.
const dialTimeout = 10 * time.Second

// Dial connects a client to an address that the cluster advertises, even if the host name set with [Advertise] does
// not resolve on this machine. Its signature fits kgo.Dialer and the dial hooks of other clients. With
// [InMemoryClients], clients must use Dial; otherwise they may also dial the addresses themselves. Dial times out
// after ten seconds.
func (c *Cluster) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	return c.dial(ctx, c.clients, network, addr)
}

// Dials returns how often clients have tried to connect through [Cluster.Dial] or a [Link] that was not killed.
func (c *Cluster) Dials() int { return int(c.dials.Load()) }

func (c *Cluster) dial(ctx context.Context, from *network.Host, network, addr string) (net.Conn, error) {
	c.dials.Add(1)
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	addr = c.boundAddr(addr)
	if c.cfg.inMemory {
		conn, err := from.DialContext(ctx, network, addr)
		if err != nil {
			clock.Sleep(ctx, errorDelay) // otherwise a client that redials at once would stop virtual time
		}
		return conn, err
	}
	if from != c.clients {
		return from.DialTCP(ctx, network, addr)
	}
	var d net.Dialer // the network attributes sockets that no host has registered to Clients
	return d.DialContext(ctx, network, addr)
}

// boundAddr translates a broker's advertised address to the address that the broker listens on. It returns other
// addresses unchanged.
func (c *Cluster) boundAddr(addr string) string {
	for _, b := range c.brokers() {
		for _, a := range b.addresses {
			if a.Advertised() == addr {
				return a.Bound()
			}
		}
	}
	return addr
}
