package wire

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxResponseBytes is the size of the largest response that a client accepts.
const maxResponseBytes = 256 << 20

// ErrClientClosed is returned by a [Client] that has been closed.
var ErrClientClosed = errors.New("client is closed")

// ClientConfig says which node a [Client] talks to, and how.
type ClientConfig struct {
	Dial     func(ctx context.Context) (net.Conn, error)
	ClientID string

	// OneAtATime promises that each request is made after the previous one has returned. The caller
	// then reads the answer itself instead of being woken by a reader, and the client has no
	// goroutines. If the ctx of a request ends, the connection is closed. With all that such a
	// client reuses for the next request, this takes an eighth off the time of an acknowledgement
	// from three replicas (BenchmarkExchange in bench).
	OneAtATime bool
}

// A Client sends requests to one node. It connects with the first request, keeps any number of
// requests in flight on its one connection, and connects again after the connection has broken.
// While it is connected it has two goroutines, unless it is for one request at a time; Close joins
// them. Its methods are safe for concurrent use.
type Client struct {
	cfg     ClientConfig
	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	wg      sync.WaitGroup
	dialing chan struct{} // one slot, held during a dial
	hurry   hurry

	mu     sync.Mutex
	link   *clientConn // the newest connection, which may be broken; nil if there was none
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
		c.fail(err) // after such an answer the stream cannot be trusted
		return nil, err
	}
	return resp, nil
}

// DoWithin is Do for a client with one request at a time, and for a response without fields of bytes. It
// fails with os.ErrDeadlineExceeded or context.DeadlineExceeded if that takes longer than within, or up to an
// eighth longer. It costs no context and no frame (TestAnIdleHourIsCheap in bench). req may travel as a parcel:
// after an error the server may still be reading it, so the caller must never change it again.
func (c *Client) DoWithin(ctx context.Context, req kmsg.Request, within time.Duration) (kmsg.Response, error) {
	reply, err := c.borrow(ctx, req, within)
	if reply.Release != nil {
		reply.Release()
	}
	return reply.Response, err
}

// borrow returns the reply to a request that has one, whether it has come as a parcel or in a frame.
func (c *Client) borrow(ctx context.Context, req kmsg.Request, within time.Duration) (Reply, error) {
	conn, got, err := c.exchange(ctx, req, within, true)
	switch {
	case err != nil:
		return Reply{}, err
	case got.parcel != nil:
		return got.parcel.reply, nil
	}
	resp, err := conn.decode(req, *got.frame)
	return Reply{Response: resp, Release: func() { giveBuffer(got.frame) }}, err
}

// exchange sends a request, as a parcel if it may and can, and returns its answer. That is empty if the request
// has none.
func (c *Client) exchange(ctx context.Context, req kmsg.Request, within time.Duration, asParcel bool) (conn *clientConn, got arrival, err error) {
	if c.cfg.OneAtATime {
		c.detachOldContext(ctx)
	}
	if conn, err = c.connected(ctx, within); err == nil {
		if c.cfg.OneAtATime {
			got, err = conn.roundTripSerial(ctx, req, within, asParcel)
		} else {
			got.frame, err = conn.roundTrip(ctx, req)
		}
	}
	if err != nil {
		return nil, arrival{}, fmt.Errorf("%s: %w", keyName(req.Key()), err)
	}
	return conn, got, nil
}

// detachOldContext makes the connection independent of an earlier request's context, unless that is
// ctx. If the earlier context has ended, it waits until this has closed the connection, so that the
// new request connects again instead of failing.
func (c *Client) detachOldContext(ctx context.Context) {
	c.mu.Lock()
	conn := c.link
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
		var late context.CancelFunc
		ctx, late = context.WithTimeout(ctx, within)
		defer late()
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
	if c.link == nil || c.link.broken() {
		return nil, nil
	}
	return c.link, nil
}

func (c *Client) adopt(nc net.Conn) (*clientConn, error) {
	conn := newClientConn(nc, c.cfg.ClientID)
	conn.hurry = &c.hurry
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		nc.Close()
		return nil, ErrClientClosed
	}
	c.link = conn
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
	conn := c.link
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
	conn := c.link
	c.mu.Unlock()
	c.cancel()
	if conn != nil {
		conn.fail(ErrClientClosed)
	}
	c.wg.Wait()
	return nil
}
