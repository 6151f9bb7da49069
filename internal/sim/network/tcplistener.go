package network

import (
	"net"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/brokersim/brokersim/internal/base/gate"
	"github.com/brokersim/brokersim/internal/base/openfiles"
)

// pastDeadline is an expired deadline. Setting it wakes every goroutine that waits on a socket.
var pastDeadline = time.Unix(1, 0)

// A tcpListener accepts real sockets. Their connections obey the faults between their host and
// the one that has dialed, which is Clients for all that did not use DialTCP.
type tcpListener struct {
	raw    *net.TCPListener
	port   *reservation
	host   *Host
	gate   *gate.Gate
	kafka  bool
	failed atomic.Bool // Accept returns no more connections
}

// ListenTCP listens on a TCP address, with real sockets. Port 0 selects a free port outside the
// kernel's ephemeral range. The port stays reserved until the network closes. Interceptors see its connections only if
// these speak Kafka's protocol.
func (h *Host) ListenTCP(address string, kafka bool) (net.Listener, error) {
	ip, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Err: err}
	}
	n := h.net
	raw, reserved, err := n.reserved.listen(ip, port)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed || h.state != running || h.gate.IsShut() {
		n.reserved.stopListening(raw, reserved)
		return nil, &net.OpError{Op: "listen", Net: "tcp", Addr: raw.Addr(), Err: net.ErrClosed}
	}
	l := &tcpListener{raw: raw, port: reserved, host: h, gate: h.gate, kafka: kafka}
	h.tcp[l] = struct{}{}
	return l, nil
}

// Accept implements [net.Listener].
func (l *tcpListener) Accept() (net.Conn, error) {
	for {
		if openfiles.NearLimit() && !l.failed.Load() {
			return nil, &net.OpError{Op: "accept", Net: "tcp", Addr: l.raw.Addr(), Err: syscall.EMFILE}
		}
		raw, err := l.raw.AcceptTCP()
		if l.failed.Load() {
			if err == nil {
				l.register(raw) // so that this peer is treated like the host's others
			}
			return nil, &net.OpError{Op: "accept", Net: "tcp", Addr: l.raw.Addr(), Err: net.ErrClosed}
		}
		if err != nil {
			return nil, err
		}
		if c := l.register(raw); c != nil && l.gate.Pass() == nil {
			return c, nil
		}
	}
}

// register adds a connection to its host. If the host is dead or off by then, the connection is
// reset or silenced like the host's others, and register returns nil.
func (l *tcpListener) register(raw *net.TCPConn) *tcpConn {
	h, n := l.host, l.host.net
	peer := n.dialerOf(raw)
	toHost, toPeer := n.link(peer, h.name), n.link(h.name, peer)
	n.mu.Lock()
	n.ports++
	c := newTCPConn(h, l.gate, raw, toHost, toPeer, n.ports)
	c.requests.opaque, c.responses.opaque = !l.kafka, !l.kafka
	power := h.state
	if h.gate != l.gate || n.closed {
		power = dead
	}
	h.ends[c] = struct{}{}
	n.mu.Unlock()
	switch power {
	case dead:
		c.abort()
	case off:
		c.failLocally()
	default:
		return c
	}
	return nil
}

// Addr implements [net.Listener].
func (l *tcpListener) Addr() net.Addr { return l.raw.Addr() }

// Close implements [net.Listener]. If the incarnation has ended, the socket stays open until the
// host is killed or revived, because after a power loss dials must hang instead of being refused.
func (l *tcpListener) Close() error {
	if l.gate.IsShut() {
		l.stopAccepting()
		return nil
	}
	l.shut()
	n := l.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(l.host.tcp, l)
	return nil
}

func (l *tcpListener) shut() {
	l.failed.Store(true)
	l.host.net.reserved.stopListening(l.raw, l.port)
	l.host.net.forgetDials(l.Addr())
}

// stopAccepting makes Accept fail and leaves the socket open: the kernel still establishes connections,
// but they never get a response.
func (l *tcpListener) stopAccepting() {
	l.failed.Store(true)
	l.raw.SetDeadline(pastDeadline)
}
