package network

import (
	"context"
	"net"
	"syscall"
	"time"

	"github.com/brokersim/brokersim/internal/base/gate"
)

// connectTimeout limits how long a dial waits for the peer. The value is Linux's default.
const connectTimeout = 127 * time.Second

// DialContext connects to a memory address, or through a real socket if address names localhost or
// an IP address. A dial to a dead host is refused. A dial to a host that is off, cut off, or does
// not accept connections hangs until ctx ends or two minutes have passed.
func (h *Host) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	name, err := hostOf(address)
	if err != nil {
		return nil, opError("dial", address, err)
	}
	if name == "localhost" || net.ParseIP(name) != nil {
		return h.DialTCP(ctx, network, address)
	}
	if observe := h.onDial.Load(); observe != nil {
		(*observe)(ctx, name)
	}
	c, err := h.dial(ctx, name, address)
	if err != nil {
		return nil, opError("dial", address, err)
	}
	return c, nil
}

func (h *Host) dial(ctx context.Context, name, address string) (*conn, error) {
	g := h.currentGate()
	if err := g.Pass(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, connectTimeout, syscall.ETIMEDOUT)
	defer cancel()
	there, back := h.net.link(h.name, name), h.net.link(name, h.name)
	if err := h.net.awaitHandshake(ctx, there, back); err != nil {
		return nil, err
	}
	for {
		c, changed, err := h.tryConnect(g, name, address, there, back)
		if changed == nil {
			if err == nil {
				err = g.Pass()
			}
			if err != nil && c != nil {
				c.abort()
				c = nil
			}
			return c, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-g.Done():
			return nil, net.ErrClosed
		}
	}
}

// tryConnect connects if the network allows it now. If the target does not respond, it returns a channel, and the
// caller tries again once that channel is closed.
func (h *Host) tryConnect(g *gate.Gate, name, address string, there, back *link) (*conn, <-chan struct{}, error) {
	n := h.net
	n.mu.Lock()
	defer n.mu.Unlock()
	target := n.hosts[name]
	switch {
	case n.closed || h.state != running || h.gate != g || g.IsShut():
		return nil, nil, net.ErrClosed
	case target == nil:
		return nil, nil, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
	case target.state == off || there.isCut() || back.isCut():
		return nil, n.changed, nil
	}
	l := n.listeners[address]
	if l == nil {
		return nil, nil, syscall.ECONNREFUSED
	}
	if l.gate.IsShut() || len(l.queue) == cap(l.queue) {
		l.dialWaiting = true
		return nil, n.changed, nil
	}
	n.ports++
	client, server := connect(h, target, address, l.framed, n.ports, there, back)
	client.setGate(g)
	server.setGate(l.gate)
	h.ends[client], target.ends[server] = struct{}{}, struct{}{}
	l.queue <- server // cannot block: only tryConnect sends, under the lock, and there is room
	return client, nil, nil
}

func (h *Host) currentGate() *gate.Gate {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return h.gate
}

// awaitHandshake waits for one round trip on the links. The wait is shortened if a latency fault is healed
// meanwhile. If ctx ends first, awaitHandshake returns the cause.
func (n *Network) awaitHandshake(ctx context.Context, there, back *link) error {
	d := there.delay() + back.delay()
	if d <= 0 {
		return context.Cause(ctx)
	}
	began := time.Now()
	for {
		changed := n.changeSignal() // taken before the fault states are read, so that no change is missed
		d = min(d, there.faultState.Load().maxLatency()+back.faultState.Load().maxLatency())
		left := d - time.Since(began)
		if left <= 0 || ctx.Err() != nil {
			return context.Cause(ctx)
		}
		awaitChange(ctx, left, changed)
	}
}

// changeSignal returns a channel that is closed at the next change of the network that may affect a dial.
func (n *Network) changeSignal() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.changed
}

// awaitChange waits until the channel is closed, but no longer than d and ctx last.
func awaitChange(ctx context.Context, d time.Duration, changed <-chan struct{}) {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-changed:
	case <-ctx.Done():
	}
}
