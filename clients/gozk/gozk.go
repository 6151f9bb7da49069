// Package gozk connects go-zookeeper/zk to the ZooKeeper servers that brokersim.ZooKeeper starts, also in virtual
// time. Over TCP, plain zk.Connect works too.
package gozk

import (
	"context"
	"io"
	"log"
	"net"
	"time"

	"github.com/go-zookeeper/zk"
)

// A Dialer is a cluster, or a client's link to one.
type Dialer interface {
	Dial(ctx context.Context, network, addr string) (net.Conn, error)
}

// Connect is zk.Connect for a client that dials through d, resolves no names and logs nothing. It tries
// the addresses in their order, so a test knows which node it talks to.
func Connect(d Dialer, addrs []string, sessionTimeout time.Duration) (*zk.Conn, <-chan zk.Event, error) {
	dial := func(network, addr string, limit time.Duration) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(context.Background(), limit)
		defer cancel()
		return d.Dial(ctx, network, addr)
	}
	return zk.Connect(addrs, sessionTimeout, zk.WithDialer(dial), zk.WithHostProvider(&roundRobinHosts{addrs: addrs}), zk.WithLogger(log.New(io.Discard, "", 0)))
}

// roundRobinHosts is a zk.HostProvider that tries the addresses in order, and makes the client pause after all have
// failed.
type roundRobinHosts struct {
	addrs        []string
	next, failed int
}

func (h *roundRobinHosts) Init([]string) error { return nil }
func (h *roundRobinHosts) Len() int            { return len(h.addrs) }
func (h *roundRobinHosts) Connected()          { h.failed = 0 }

func (h *roundRobinHosts) Next() (addr string, pause bool) {
	addr, pause = h.addrs[h.next%len(h.addrs)], h.failed > 0 && h.failed%len(h.addrs) == 0
	h.next++
	h.failed++
	return addr, pause
}
