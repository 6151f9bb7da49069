package simulation

import (
	"context"
	"errors"
	"net"
	"sync"
)

// clientConns holds the connections of one client. It simulates a crash or a pause of the client's
// process, while the client's code keeps running. That suffices, because all that brokers notice of a
// paused process is that it sends nothing meanwhile.
type clientConns struct {
	dial func(ctx context.Context, network, addr string) (net.Conn, error)
	tap  func(addr string) *tap

	mu     sync.Mutex // a leaf lock
	conns  map[net.Conn]bool
	dead   bool
	frozen chan struct{} // nil unless the connections are frozen; closed when they are thawed
}

var errDead = errors.New("the process is dead")

func (w *clientConns) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	w.awaitThaw()
	c, err := w.dial(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.dead {
		_ = c.Close()
		return nil, errDead
	}
	if w.conns == nil {
		w.conns = map[net.Conn]bool{}
	}
	w.conns[c] = true
	return &clientConn{c, w, w.tap(addr)}, nil
}

// kill closes every connection and allows no new one.
func (w *clientConns) kill() {
	w.mu.Lock()
	w.dead = true
	conns := w.conns
	w.conns = nil
	w.mu.Unlock()
	for c := range conns {
		_ = c.Close()
	}
}

// freeze lets nothing in or out until thaw is called.
func (w *clientConns) freeze() (thaw func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	frozen := make(chan struct{})
	w.frozen = frozen
	return func() {
		w.mu.Lock()
		w.frozen = nil
		w.mu.Unlock()
		close(frozen)
	}
}

func (w *clientConns) awaitThaw() {
	w.mu.Lock()
	frozen := w.frozen
	w.mu.Unlock()
	if frozen != nil {
		<-frozen
	}
}

func (w *clientConns) forget(c net.Conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.conns, c)
}

// A clientConn is one of the connections of a clientConns.
type clientConn struct {
	net.Conn
	of  *clientConns
	tap *tap
}

func (c *clientConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.of.awaitThaw()
	c.tap.read(b[:n])
	return n, err
}

func (c *clientConn) Write(b []byte) (int, error) {
	c.of.awaitThaw()
	c.tap.wrote(b)
	return c.Conn.Write(b)
}

func (c *clientConn) Close() error {
	c.of.forget(c.Conn)
	return c.Conn.Close()
}
