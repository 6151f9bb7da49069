package wire

import (
	"bufio"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/slab"
)

const (
	// pendingReplies is how many replies of a connection may wait to be written before the next
	// request waits too.
	pendingReplies = 64
	// maxOutOfOrder is how many replies with OutOfOrder set may be under way before the
	// connection's next request waits.
	maxOutOfOrder = 16 << 10
	// readBuffer is the size of the buffer that gathers small frames. Larger frames bypass it.
	readBuffer = 8 << 10
	// drainTime is how much time is left, after a client has ended the connection, for the
	// requests that it sent before, and for a slow client to take its last replies.
	drainTime = time.Second
)

// A Conn is a connection of a [Server].
type Conn struct {
	server *Server
	nc     net.Conn
	state  atomic.Value // stateBox

	life     context.Context // ends when this side closes the connection
	end      context.CancelFunc
	ctx      context.Context // for handlers: also ends when the client goes away
	cancel   context.CancelFunc
	draining atomic.Pointer[draining] // for requests that came before the client ended

	idle       *idle
	clientID   *string   // of the newest request; only for the goroutine that handles requests at the moment
	mutedUntil time.Time // zero: not muted; likewise

	frames     chan arrival
	queued     atomic.Int64  // frames that handleRequests has, or will have
	behind     chan struct{} // one slot: see Behind
	replies    chan pending
	owed       atomic.Int64   // replies that the writer has, or will have
	writeSlot  chan struct{}  // one slot, held while a response is written
	outOfOrder chan struct{}  // one slot for each reply under way with OutOfOrder set
	waiting    sync.WaitGroup // for the goroutines of these replies
	last       atomic.Bool    // no further reply will come
}

// A draining is the context for the requests that are still handled after the client has ended the
// connection.
type draining struct {
	ctx    context.Context
	cancel context.CancelFunc
}

// An arrival is a frame that has been read ahead.
type arrival struct {
	frame *[]byte
	at    time.Time
}

// A pending reply waits to be written.
type pending struct {
	Reply
	header Header
	frame  *[]byte // the request's memory
}

type stateBox struct{ v any }

func newConn(s *Server, nc net.Conn) *Conn {
	c := &Conn{
		server: s, nc: nc, frames: make(chan arrival, 1), replies: make(chan pending, pendingReplies),
		behind: make(chan struct{}, 1), writeSlot: make(chan struct{}, 1), outOfOrder: make(chan struct{}, maxOutOfOrder), idle: newIdle(s),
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

// Behind returns a channel with room for one token, which is there when a request has come while an
// earlier one was being handled. A handler that merely waits for more to tell may make way then.
func (c *Conn) Behind() <-chan struct{} { return c.behind }

// Close closes the connection and ends the contexts of its handlers. It does not wait for them.
func (c *Conn) Close() {
	c.end()
	c.nc.Close()
}

// serve runs the connection until it has ended.
func (c *Conn) serve() {
	var wg sync.WaitGroup
	wg.Go(c.readAhead)
	wg.Go(c.writeReplies)
	c.handleRequests()
	wg.Wait()
	c.Close()
	if p := c.draining.Load(); p != nil {
		p.cancel()
	}
	if c.server.cfg.OnClose != nil {
		c.server.cfg.OnClose(c)
	}
}

// readAhead reads frames ahead of the handler, and so notices at once when the client goes away. It
// handles a prompt request (ServerConfig.Prompt) itself if no earlier one is waiting or being
// handled: that saves waking another goroutine.
func (c *Conn) readAhead() {
	defer close(c.frames)
	r := bufio.NewReaderSize(c.nc, readBuffer)
	head := new([4]byte)
	for {
		err := c.idle.await(c.nc, r)
		var buf *[]byte
		if err == nil {
			buf, err = readFrame(r, c.server.cfg.MaxRequestBytes, head)
		}
		if err != nil {
			if e, ok := errors.AsType[*FrameError](err); ok {
				c.refuseLength(e, *head, r)
			}
			c.readEnded(err)
			return
		}
		a := arrival{buf, time.Now()}
		if c.queued.Load() == 0 && !c.muted() && c.server.prompt(*buf) {
			if last := c.begin(a); last {
				return
			}
			continue
		}
		if c.queued.Add(1) > 1 {
			c.tellBehind()
		}
		select {
		case c.frames <- a:
		case <-c.life.Done():
			giveBuffer(buf)
			return
		}
	}
}

// tellBehind puts a token into behind, if there is none.
func (c *Conn) tellBehind() {
	select {
	case c.behind <- struct{}{}:
	default:
	}
}

// readEnded ends the context of the handlers, which wait on behalf of a client that has gone.
// Requests that have arrived whole are still begun and answered, for drainTime: a producer with
// acks=0 may well send and leave. If it leaves answers unread, that is a reset.
func (c *Conn) readEnded(err error) {
	_, oversized := errors.AsType[*FrameError](err)
	died := errors.Is(err, syscall.ECONNRESET) || errors.Is(err, io.ErrUnexpectedEOF)
	if !errors.Is(err, io.EOF) && c.life.Err() == nil {
		level := slog.LevelWarn
		if died || errors.Is(err, errIdle) {
			level = slog.LevelDebug // there is nothing to repair here
		}
		c.log(level, "connection broke", "error", err)
	}
	if !errors.Is(err, io.EOF) && !died && !oversized {
		c.end()
		return
	}
	p := new(draining)
	p.ctx, p.cancel = context.WithTimeout(c.life, drainTime)
	c.draining.Store(p)
	c.cancel()
}

// handleRequests begins one request after the other until the frames end.
func (c *Conn) handleRequests() {
	defer func() {
		c.last.Store(true)
		c.nc.SetWriteDeadline(time.Now().Add(drainTime))
		close(c.replies)
	}()
	for a := range c.frames {
		c.awaitUnmuted()
		select {
		case <-c.behind: // it may stand for this request, which came before the last one was quite done
		default:
		}
		if c.queued.Load() > 1 {
			c.tellBehind()
		}
		if last := c.begin(a); last {
			return
		}
		c.queued.Add(-1)
	}
}

// begin passes a request to the handler and sees to it that the reply is written. last is true if
// no further request is to be begun.
func (c *Conn) begin(a arrival) (last bool) {
	ctx := c.ctx
	if ctx.Err() != nil {
		p := c.draining.Load()
		if p == nil || p.ctx.Err() != nil {
			giveBuffer(a.frame)
			return false
		}
		ctx = p.ctx
	}
	p := c.handle(ctx, a)
	if p.Mute > 0 {
		c.mutedUntil = time.Now().Add(p.Mute)
	}
	if p.OutOfOrder && p.Later != nil {
		c.outOfOrder <- struct{}{}
		c.waiting.Go(func() {
			c.finish(p)
			<-c.outOfOrder
		})
	} else if p.Later == nil && c.owed.Load() == 0 {
		c.finish(p) // no earlier reply is outstanding, so the writer is not needed
	} else {
		c.owed.Add(1)
		c.replies <- p // the writer takes every reply, even after a failure
	}
	return p.Close
}

// handle returns the reply to one frame. An error that has no answer closes the connection once all
// earlier requests are answered.
func (c *Conn) handle(ctx context.Context, a arrival) pending {
	p := pending{Reply: Reply{Close: true}, frame: a.frame}
	h, body, ok, err := parseHeader(*a.frame, c.clientID)
	p.header, c.clientID = h, h.ClientID
	if !ok {
		c.log(slog.LevelWarn, "garbage", "error", err)
		c.refuseHeader(*a.frame)
		return p
	}
	if low, high, ok := c.server.versions(h.Key); !ok || h.Version < low || h.Version > high {
		if h.Key != apiVersions {
			c.log(slog.LevelWarn, "unsupported request", "api", keyName(h.Key), "version", h.Version)
			c.refuseVersion(h, *a.frame, low, high, ok)
			return p
		}
		p.Reply = Reply{Response: unsupportedApiVersions(low, high)}
		p.header.Version = 0
		return p
	}
	if err != nil {
		c.log(slog.LevelWarn, "garbage", "error", err)
		c.refuseBody(h, err)
		return p
	}
	req, err := decodeBody(h, body)
	if err != nil {
		c.log(slog.LevelWarn, "malformed request", "error", err)
		c.refuseBody(h, err)
		return p
	}
	p.Reply = c.server.cfg.Handler.Handle(ctx, &Request{Header: h, Body: req, Conn: c, Size: len(*a.frame), Received: a.at})
	return p
}

// unsupportedApiVersions returns the answer to an ApiVersions request in an unknown version: it is
// sent in version 0 and names the range of versions to ask in (KIP-511).
func unsupportedApiVersions(low, high int16) kmsg.Response {
	resp := kmsg.NewPtrApiVersionsResponse()
	resp.ErrorCode = kerr.UnsupportedVersion.Code
	resp.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: apiVersions, MinVersion: low, MaxVersion: high}}
	return resp
}

// writeReplies writes the replies in order, and closes the connection after the last one. After a
// failure it writes nothing more, but still waits for every reply and releases it.
func (c *Conn) writeReplies() {
	defer c.Close()
	for p := range c.replies {
		c.finish(p)
		c.owed.Add(-1)
	}
	c.waiting.Wait()
}

// finish waits for the response of a reply, writes it, and releases the reply.
func (c *Conn) finish(p pending) {
	resp := p.Response
	if p.Later != nil {
		resp = p.Later()
	}
	switch {
	case p.None || c.life.Err() != nil:
	case resp == nil:
		if !p.Close {
			c.log(slog.LevelWarn, "no response", "api", keyName(p.header.Key))
			c.end()
		}
	default:
		c.write(p.header, resp, p.Records)
	}
	if p.Release != nil {
		p.Release()
	}
	giveBuffer(p.frame)
}

// write encodes a response and sends it, with one call if the connection can.
func (c *Conn) write(h Header, resp kmsg.Response, records [][]slab.Span) {
	f := takeResponseFrame()
	defer giveResponseFrame(f)
	if err := f.write(h, resp, records); err != nil {
		c.log(slog.LevelError, "response not encoded", "api", keyName(h.Key), "error", err)
		c.Close()
		return
	}
	c.writeSlot <- struct{}{}
	defer func() { <-c.writeSlot }()
	if c.last.Load() {
		c.nc.SetWriteDeadline(time.Now().Add(drainTime))
	}
	if err := f.send(c.nc); err != nil {
		if c.ctx.Err() == nil {
			c.log(slog.LevelDebug, "response not written", "api", keyName(h.Key), "error", err)
		}
		c.Close()
	}
	c.idle.touch()
}

func (c *Conn) log(level slog.Level, msg string, args ...any) {
	c.server.cfg.Logger.Log(context.Background(), level, msg, append(args, "listener", c.Listener(), "client", c.RemoteAddr())...)
}
