// Package gozk connects go-zookeeper/zk to the doors that brokersim.ZooKeeper opens, also in virtual time.
// Over TCP zk.Connect does as well.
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
	return zk.Connect(addrs, sessionTimeout, zk.WithDialer(dial), zk.WithHostProvider(&inTurn{addrs: addrs}), zk.WithLogger(log.New(io.Discard, "", 0)))
}

// inTurn is a zk.HostProvider that has the client pause when all addresses have failed.
type inTurn struct {
	addrs        []string
	next, failed int
}

func (h *inTurn) Init([]string) error { return nil }
func (h *inTurn) Len() int            { return len(h.addrs) }
func (h *inTurn) Connected()          { h.failed = 0 }

func (h *inTurn) Next() (addr string, pause bool) {
	addr, pause = h.addrs[h.next%len(h.addrs)], h.failed > 0 && h.failed%len(h.addrs) == 0
	h.next++
	h.failed++
	return addr, pause
}
