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
	"github.com/brokersim/brokersim/internal/slab"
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
	return n, c.readError(err)
}

// ReadSpan is like Read, except for memory that the peer has lent. If a lent chunk comes next and
// none of it has been read, ReadSpan returns it as s, without a copy, and n is 0; s then belongs to
// the caller. Otherwise it copies bytes into b, at most up to the next such chunk, and s is empty.
// It is a part of what package slab earns.
func (c *conn) ReadSpan(b []byte) (n int, s slab.Span, err error) {
	n, s, err = c.in.take(b, true)
	return n, s, c.readError(err)
}

func (c *conn) readError(err error) error {
	if err != nil && !errors.Is(err, io.EOF) {
		err = c.failed("read", err)
	}
	return err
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

// WriteSpans is WriteBuffers for spans, which it takes over. Shared spans may be lent to the peer:
// they are not copied, and belong to the peer then. It is a part of what package slab earns.
func (c *conn) WriteSpans(spans []slab.Span) error {
	if err := c.out.writeSpans(spans); err != nil {
		return c.failed("write", err)
	}
	return nil
}

// TryWrite writes all of b. It writes nothing and returns false if it would have to wait or would
// fail. It saves a request the detour through another goroutine (BenchmarkExchange in bench).
func (c *conn) TryWrite(b []byte) (ok bool) { return c.out.tryWrite(b) }

// Undisturbed reports whether both ends run, and no fault or interceptor is in force between them. Then idle
// followers can do with fewer fetches: a fifth off an idle hour (TestAnIdleHourIsCheap in bench).
func (c *conn) Undisturbed() bool { return c.undisturbed() && c.peer.undisturbed() }

func (c *conn) undisturbed() bool {
	return c.out.link.shape.Load() == nil && !c.gate.Paused() && !c.gate.IsShut()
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
