package network

import (
	"errors"
	"io"
	"net"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/brokersim/brokersim/internal/gate"
)

// A conn is one end of a memory connection.
type conn struct {
	host          *Host
	gate          *gate.Gate
	local, remote addr
	number        int
	active        bool // this end dialed
	in, out       *pipe
	peer          *conn
	closed        atomic.Bool
}

// connect returns both ends of a new connection. The caller registers each end with its host.
func connect(from, to *Host, toAddr string, framed bool, port int, there, back *link) (client, server *conn) {
	up, down := newPipe(there, back), newPipe(back, there)
	client = &conn{host: from, number: port, active: true, in: down, out: up,
		local: addr(net.JoinHostPort(from.name, strconv.Itoa(port))), remote: addr(toAddr)}
	server = &conn{host: to, number: port, in: up, out: down, local: client.remote, remote: client.local}
	client.peer, server.peer = server, client
	if framed {
		x := &exchange{reset: client.hangUp, inject: down.inject}
		up.frames, down.frames = &scanner{exchange: x}, &scanner{exchange: x, response: true}
	}
	return client, server
}

func (c *conn) setGate(g *gate.Gate) {
	c.gate = g
	c.in.readerGate, c.out.writerGate = g, g
}

// Read implements [net.Conn].
func (c *conn) Read(b []byte) (int, error) {
	n, err := c.in.read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		err = c.failed("read", err)
	}
	return n, err
}

// Write implements [net.Conn].
func (c *conn) Write(b []byte) (int, error) {
	n, err := c.out.write(b)
	if err != nil {
		err = c.failed("write", err)
	}
	return n, err
}

// WriteBuffers writes a message that consists of several pieces, with nothing between them. Copying
// the pieces together first would cost up to 17 % (BenchmarkProduce in bench).
func (c *conn) WriteBuffers(pieces net.Buffers) error {
	if err := c.out.writePieces(pieces); err != nil {
		return c.failed("write", err)
	}
	return nil
}

// Close ends both directions. The peer reads what was written and then EOF. If the incarnation has
// ended, the peer learns nothing until Host.Kill or Host.Revive resets the connection. If it is
// paused, the connection is closed when it goes on.
func (c *conn) Close() error {
	if c.gate.IsShut() {
		c.silence()
		return nil
	}
	if c.gate.Paused() {
		c.host.closeLater(c, c.gate)
		return nil
	}
	if c.closed.Swap(true) {
		return nil
	}
	c.out.finish(net.ErrClosed)
	c.in.closeRead(net.ErrClosed, syscall.EPIPE)
	c.host.forget(c)
	return nil
}

func (c *conn) abort() {
	c.closed.Store(true)
	c.out.reset(errReset)
	c.in.closeRead(errReset, errReset)
	c.host.forget(c)
}

// hangUp resets the connection at both ends, after the bytes that are under way.
func (c *conn) hangUp() { cutShort(c.out, c.in) }

func (c *conn) silence() {
	if c.closed.Swap(true) {
		return // it ended earlier, and the peer may have been told
	}
	c.out.sever(net.ErrClosed)
	c.in.closeRead(net.ErrClosed, nil)
}

func (c *conn) route() (from, to string) { return c.host.name, c.peer.host.name }
func (c *conn) dialed() bool             { return c.active }
func (c *conn) serial() int              { return c.number }

// LocalAddr implements [net.Conn].
func (c *conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr implements [net.Conn].
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline implements [net.Conn].
func (c *conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

// SetReadDeadline implements [net.Conn].
func (c *conn) SetReadDeadline(t time.Time) error {
	return c.setError(c.in.setReadDeadline(t))
}

// SetWriteDeadline implements [net.Conn].
func (c *conn) SetWriteDeadline(t time.Time) error {
	return c.setError(c.out.setWriteDeadline(t))
}

func (c *conn) setError(err error) error {
	if err != nil {
		err = c.opError("set", err)
	}
	return err
}

// failed returns the error of a read or a write. A paused process learns of it when it goes on: its
// timeouts, too, are held.
func (c *conn) failed(op string, err error) error {
	_ = c.gate.Pass() // if the incarnation ends instead, err is still true
	return c.opError(op, err)
}

func (c *conn) opError(op string, err error) error {
	return &net.OpError{Op: op, Net: "memory", Source: c.local, Addr: c.remote, Err: err}
}
