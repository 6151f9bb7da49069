package wire

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// pendingReplies is how many replies of a connection may wait to be written before the next
	// request waits too.
	pendingReplies = 64
	// maxOutOfOrder is how many replies with OutOfOrder set may be under way before the
	// connection's next request waits.
	maxOutOfOrder = 16 << 10
	// readBuffer is the size of the read buffer for small frames. Larger frames bypass it.
	readBuffer = 8 << 10
	// drainTime is how long, after a client has closed its side, the server keeps handling the requests that it
	// already received and writing the last replies.
	drainTime = time.Second
)

// A Conn is a connection of a [Server].
type Conn struct {
	server     *Server
	nc         net.Conn
	directConn directConn   // nc, if it supports direct messages
	state      atomic.Value // stateBox

	authenticator Authenticator // nil if the server has none

	life     context.Context // ends when this side closes the connection
	end      context.CancelFunc
	ctx      context.Context // for handlers: also ends when the client goes away
	cancel   context.CancelFunc
	draining atomic.Pointer[draining] // for requests that came before the client ended

	idle *idleTracker

	// Only for the goroutine that handles requests at the moment.
	clientID   *string   // of the newest request
	mutedUntil time.Time // zero: not muted
	request    *Request  // reused for the next request

	frames      chan incoming // requests that were read ahead
	queued      atomic.Int64  // number of requests queued for or being handled by handleRequests
	nextRequest chan struct{} // signals that another request is waiting; see Behind
	replies     chan pendingReply
	outstanding atomic.Int64   // number of replies queued for or being written by the writer
	writeSlot   chan struct{}  // one slot, held while a response is written
	outOfOrder  chan struct{}  // one slot for each reply under way with OutOfOrder set
	waiting     sync.WaitGroup // for the goroutines of these replies
	last        atomic.Bool    // no further reply will come
}

// A draining is the context for the requests that are still handled after the client has ended the
// connection.
type draining struct {
	ctx    context.Context
	cancel context.CancelFunc
}

// A pendingReply waits to be written.
type pendingReply struct {
	Reply
	header   Header
	incoming // the request's memory
}

type stateBox struct{ v any }

func newConn(s *Server, nc net.Conn) *Conn {
	c := &Conn{
		server: s, nc: nc, frames: make(chan incoming, 1), request: new(Request), replies: make(chan pendingReply, pendingReplies),
		nextRequest: make(chan struct{}, 1), writeSlot: make(chan struct{}, 1), outOfOrder: make(chan struct{}, maxOutOfOrder), idle: newIdleTracker(s),
	}
	if s.cfg.NewAuthenticator != nil {
		c.authenticator = s.cfg.NewAuthenticator(c)
	} else if c.directConn, _ = nc.(directConn); c.directConn != nil && !s.encodeAll {
		c.directConn.AcceptParcels(c.acceptDirect)
	}
	c.life, c.end = context.WithCancel(s.ctx)
	c.ctx, c.cancel = context.WithCancel(c.life)
	return c
}

// Listener returns the name of the listener that the client connected to.
func (c *Conn) Listener() string { return c.server.cfg.Name }

// RemoteAddr returns the client's address.
func (c *Conn) RemoteAddr() net.Addr { return c.nc.RemoteAddr() }

// State returns the value that SetState has stored last, or nil.
func (c *Conn) State() any {
	b, _ := c.state.Load().(stateBox)
	return b.v
}

// SetState stores what a handler wants to remember about the connection.
func (c *Conn) SetState(v any) { c.state.Store(stateBox{v}) }

// Behind returns a channel that signals that the client's next request is waiting: it receives a value when a request
// arrives while an earlier one is being handled. A handler that is only long-polling can then return early. The
// channel has a capacity of one.
func (c *Conn) Behind() <-chan struct{} { return c.nextRequest }

// Close closes the connection and ends the contexts of its handlers. It does not wait for them.
func (c *Conn) Close() {
	c.end()
	c.nc.Close()
}

// serve runs the connection until it has ended.
func (c *Conn) serve() {
	c.idle.touch() // The client was not idle while it waited for its admission and its login.
	var wg sync.WaitGroup
	wg.Go(c.readAhead)
	wg.Go(c.writeReplies)
	c.handleRequests()
	wg.Wait()
	c.Close()
	if p := c.draining.Load(); p != nil {
		p.cancel()
	}
}

func (c *Conn) log(level slog.Level, msg string, args ...any) {
	c.server.cfg.Logger.Log(context.Background(), level, msg, append(args, "listener", c.Listener(), "client", c.RemoteAddr())...)
}
