package wire

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/wording"
)

// maxResponseBytes is the size of the largest response that a client accepts.
const maxResponseBytes = 256 << 20

// ErrClientClosed is returned by a [Client] that has been closed.
var ErrClientClosed = errors.New("client is closed")

// ClientConfig says which node a [Client] talks to, and how.
type ClientConfig struct {
	Dial     func(ctx context.Context) (net.Conn, error)
	ClientID string

	// OneAtATime declares that each request is made after the previous one has returned. The calling goroutine then
	// reads the response itself, the client has no goroutines, and it reuses memory between requests. This lowers
	// the latency of replicated writes (BenchmarkExchange in bench). If the ctx of a request ends, the connection
	// is closed.
	OneAtATime bool
}

// A Client sends requests to one node. It connects with the first request, keeps any number of
// requests in flight on its one connection, and connects again after the connection has broken.
// While it is connected it has two goroutines, unless it is for one request at a time; Close joins
// them. Its methods are safe for concurrent use.
type Client struct {
	cfg       ClientConfig
	ctx       context.Context // ends with Close
	cancel    context.CancelFunc
	wg        sync.WaitGroup
	dialing   chan struct{} // one slot, held during a dial
	interrupt interruptState

	mu     sync.Mutex
	conn   *clientConn // the newest connection, which may be broken; nil if there was none
	closed bool
}

// NewClient returns a client that has not connected yet.
func NewClient(cfg ClientConfig) *Client {
	c := &Client{cfg: cfg, dialing: make(chan struct{}, 1)}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

// Do sends req, in the version that is set on it, and waits for the response. An error means that
// there is no response: the request may have taken effect, or may still do so. When ctx ends, Do
// returns and the connection stays usable (but see ClientConfig.OneAtATime). For a produce request
// with acks=0, Do returns a nil response at once.
func (c *Client) Do(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	conn, got, err := c.exchange(ctx, req, 0, false)
	if got.frame == nil {
		return nil, err
	}
	return conn.decode(req, *got.frame)
}

func (c *clientConn) decode(req kmsg.Request, frame []byte) (kmsg.Response, error) {
	resp := req.ResponseKind()
	if _, err := DecodeResponse(frame, resp); err != nil {
		c.fail(err) // after a malformed response the stream cannot be trusted
		return nil, err
	}
	return resp, nil
}

// DoWithin is like Do with a timeout. It requires OneAtATime and a response without byte fields. It fails with
// os.ErrDeadlineExceeded or context.DeadlineExceeded after within, or up to an eighth later. It allocates no
// context and no frame (TestAnIdleHourIsCheap in bench). req may be sent as a direct message, so after an error the
// server may still be reading it, and the caller must never modify it again.
func (c *Client) DoWithin(ctx context.Context, req kmsg.Request, within time.Duration) (kmsg.Response, error) {
	reply, err := c.doBorrowed(ctx, req, within)
	if reply.Release != nil {
		reply.Release()
	}
	return reply.Response, err
}

// doBorrowed sends a request that expects a response, as a direct message if possible. The reply's memory is valid
// until its Release is called.
func (c *Client) doBorrowed(ctx context.Context, req kmsg.Request, within time.Duration) (Reply, error) {
	conn, got, err := c.exchange(ctx, req, within, true)
	switch {
	case err != nil:
		return Reply{}, err
	case got.direct != nil:
		return got.direct.reply, nil
	}
	resp, err := conn.decode(req, *got.frame)
	return Reply{Response: resp, Release: func() { putBuffer(got.frame) }}, err
}

// exchange sends a request and returns the undecoded response, which is empty if the request has none. It sends a
// direct message if direct is set and the connection allows it.
func (c *Client) exchange(ctx context.Context, req kmsg.Request, within time.Duration, direct bool) (conn *clientConn, got incoming, err error) {
	if c.cfg.OneAtATime {
		c.detachOldContext(ctx)
	}
	if conn, err = c.connected(ctx, within); err == nil {
		if c.cfg.OneAtATime {
			got, err = conn.roundTripSerial(ctx, req, within, direct)
		} else {
			got.frame, err = conn.roundTrip(ctx, req)
		}
	}
	if err != nil {
		return nil, incoming{}, fmt.Errorf("%s: %w", wording.APIName(req.Key()), err)
	}
	return conn, got, nil
}

// detachOldContext detaches the connection from an earlier request's context, unless that is ctx. If the earlier
// context has ended, it waits until the connection is closed, so that the new request reconnects instead of
// failing.
func (c *Client) detachOldContext(ctx context.Context) {
	c.mu.Lock()
	conn := c.conn
	c.mu.Unlock()
	if conn != nil && conn.onDone.ctx != ctx {
		conn.detachContext()
	}
}

// connected returns a connection that is not known to be broken. A dial takes no longer than
// within, unless within is 0.
func (c *Client) connected(ctx context.Context, within time.Duration) (*clientConn, error) {
	if conn, err := c.current(); conn != nil || err != nil {
		return conn, err
	}
	select {
	case c.dialing <- struct{}{}:
		defer func() { <-c.dialing }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-c.ctx.Done():
		return nil, ErrClientClosed
	}
	if conn, err := c.current(); conn != nil || err != nil {
		return conn, err // another caller has dialled
	}
	if within > 0 {
		var cancelTimeout context.CancelFunc
		ctx, cancelTimeout = context.WithTimeout(ctx, within)
		defer cancelTimeout()
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.ctx, cancel)()
	nc, err := c.cfg.Dial(ctx)
	if err != nil {
		if c.ctx.Err() != nil {
			err = ErrClientClosed
		}
		return nil, err
	}
	return c.adopt(nc)
}

func (c *Client) current() (*clientConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, ErrClientClosed
	}
	if c.conn == nil || c.conn.broken() {
		return nil, nil
	}
	return c.conn, nil
}

func (c *Client) adopt(nc net.Conn) (*clientConn, error) {
	conn := newClientConn(nc, c.cfg.ClientID)
	conn.interrupt = &c.interrupt
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		nc.Close()
		return nil, ErrClientClosed
	}
	c.conn = conn
	if c.cfg.OneAtATime {
		return conn, nil
	}
	c.wg.Go(conn.writeRequests)
	c.wg.Go(conn.readResponses)
	return conn, nil
}

// Disconnect closes the connection, if there is one. Requests in flight fail, and the next one
// connects again.
func (c *Client) Disconnect() {
	c.mu.Lock()
	conn := c.conn
	c.mu.Unlock()
	if conn != nil {
		conn.fail(net.ErrClosed)
	}
}

// Close closes the connection, fails every request in flight, and joins the
// client's goroutines. Later requests return [ErrClientClosed].
func (c *Client) Close() error {
	c.mu.Lock()
	c.closed = true
	conn := c.conn
	c.mu.Unlock()
	c.cancel()
	if conn != nil {
		conn.fail(ErrClientClosed)
	}
	c.wg.Wait()
	return nil
}
