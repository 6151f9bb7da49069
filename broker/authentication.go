package broker

// This file authenticates the clients of a secured cluster. It drives the TLS handshake and the SASL state machine of
// package auth, and reports failures. The INTERNAL listener, which exists only in memory, is never secured.

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/internal/security/auth"
	"github.com/brokersim/brokersim/internal/security/permit"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// loginTimeout is how long a new connection may take for its TLS handshake and its first SASL login together.
const loginTimeout = 30 * time.Second

// A client is the security state of one connection. Only user and ended may be used outside the connection's handlers.
type client struct {
	b        *Broker
	conn     *wire.Conn
	listener auth.Listener
	host     netip.Addr
	sasl     *auth.Session            // nil if the listener has no SASL
	user     atomic.Pointer[identity] // nil until the client has authenticated; it never changes afterwards
	ended    atomic.Bool              // EndSessions has closed the connection
}

type identity struct{ name, principal string }

// authenticatorFor returns wire.ServerConfig.NewAuthenticator for a listener, or nil if its clients are not restricted.
func (b *Broker) authenticatorFor(listener string) func(*wire.Conn) wire.Authenticator {
	security := b.cfg.Security
	if security == nil || listener == metadata.InternalListener {
		return nil
	}
	return func(conn *wire.Conn) wire.Authenticator {
		c := &client{b: b, conn: conn, listener: security.Listeners[listener], host: clientIP(conn)}
		if c.listener.Mechanisms != nil {
			c.sasl = auth.NewSession(security, c.listener.Mechanisms, rand.Text)
		}
		return c
	}
}

// clientIP returns the IP address of a connection's client. A client in memory has none, and counts as 127.0.0.1.
func clientIP(conn *wire.Conn) netip.Addr {
	if from, err := netip.ParseAddrPort(conn.RemoteAddr().String()); err == nil {
		return from.Addr().Unmap()
	}
	return netip.AddrFrom4([4]byte{127, 0, 0, 1})
}

// userOf returns the name of a connection's user.
func userOf(conn *wire.Conn) string {
	if c, ok := conn.Authenticator().(*client); ok {
		if user := c.user.Load(); user != nil {
			return user.name
		}
	}
	return auth.Anonymous
}

func (c *client) setUser(name string) { c.user.Store(&identity{name, "User:" + name}) }

// Start implements [wire.Authenticator]. It first waits until the broker knows the users and the ACLs, so the client's
// time for the login begins only then.
func (c *client) Start(ctx context.Context, nc net.Conn) bool {
	if !c.b.awaitReady(ctx) {
		return false
	}
	deadline := time.Now().Add(loginTimeout)
	user, err := c.handshake(nc, deadline)
	switch {
	case errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed): // a port probe, or the broker is stopping
		return false
	case err != nil:
		c.report(c.explainHandshake(err))
		clock.Sleep(ctx, c.b.cfg.Security.FailureDelay)
		return false
	case c.sasl == nil:
		c.setUser(user)
	}
	nc.SetDeadline(deadline)
	return true
}

// handshake performs the TLS handshake, if the listener has TLS, and returns the user of the client's certificate.
func (c *client) handshake(nc net.Conn, deadline time.Time) (user string, err error) {
	encrypted, ok := nc.(interface {
		Handshake(time.Time) (tls.ConnectionState, error)
	})
	if !ok {
		return auth.Anonymous, nil
	}
	state, err := encrypted.Handshake(deadline)
	if err != nil || len(state.PeerCertificates) == 0 || c.sasl != nil {
		return auth.Anonymous, err
	}
	return c.b.cfg.Security.Subjects.User(state.PeerCertificates[0])
}

func (c *client) explainHandshake(err error) error {
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return fmt.Errorf("it does not speak TLS; set security.protocol=%s", c.listener.Protocol())
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" {
		return fmt.Errorf("it rejected the broker's certificate or TLS settings (%w)", op.Err)
	}
	return fmt.Errorf("the TLS handshake failed: %w", err)
}

// Expects implements [wire.Authenticator].
func (c *client) Expects() (maxBytes int, rawToken bool) {
	if c.user.Load() != nil {
		return 0, false
	}
	return c.b.cfg.Security.MaxLoginBytes, c.sasl.ExpectsRawToken()
}

// RawToken implements [wire.Authenticator].
func (c *client) RawToken(ctx context.Context, token []byte) ([]byte, bool) {
	response, step := c.sasl.RawToken(token, c.b.Image(), time.Now())
	c.conclude(ctx, step)
	return response, !step.Close
}

// ReadFailed implements [wire.Authenticator].
func (c *client) ReadFailed(err error) {
	const tlsHandshake = 0x1603 // the first two bytes of a TLS client's first record
	frame, badLength := errors.AsType[*wire.FrameError](err)
	switch {
	case badLength && frame.Length>>16 == tlsHandshake:
		c.report(fmt.Errorf("it speaks TLS, and this listener does not; set security.protocol=%s", c.listener.Protocol()))
	case badLength:
		c.report(fmt.Errorf("it sent a frame of %d bytes before logging in, and sasl.server.max.receive.size is %d", frame.Length, frame.Limit))
	case errors.Is(err, os.ErrDeadlineExceeded):
		c.report(fmt.Errorf("it did not log in within %v", loginTimeout))
	}
}

// authenticate passes a request to the SASL state machine. If handled is false, the request may be executed.
func (c *client) authenticate(ctx context.Context, r *wire.Request) (reply wire.Reply, handled bool) {
	if c.sasl == nil {
		return reply, false
	}
	step := c.sasl.Request(r.Body, c.b.Image(), time.Now())
	c.conclude(ctx, step)
	switch {
	case step.Reject != nil:
		reply = reject(r, step.Reject.Code)
	case step.Response != nil:
		reply.Response = step.Response
	case step.Close:
		reply.None = true
	default:
		return reply, false
	}
	reply.Close = reply.Close || step.Close
	return reply, true
}

// conclude records the result of a step of the login. A failure is delayed, as in Kafka, which slows down a client that
// retries at once.
func (c *client) conclude(ctx context.Context, step auth.Step) {
	if step.Failure != nil {
		c.report(step.Failure)
	}
	if step.Close {
		clock.Sleep(ctx, c.b.cfg.Security.FailureDelay)
	}
	if c.user.Load() == nil && c.sasl.User() != "" {
		c.setUser(c.sasl.User())
	}
}

// report emits the event of a failed authentication.
func (c *client) report(cause error) {
	data := map[string]any{"client": c.conn.RemoteAddr().String(), "why": cause.Error()}
	if c.sasl != nil {
		user, mechanism := c.sasl.Attempt()
		if user != "" {
			data["user"] = permit.Shortened(user)
		}
		if mechanism != "" {
			data["mechanism"] = mechanism
		}
	}
	c.b.cfg.Observer.Events.Emit(event.Event{Kind: event.AuthenticationFailed, Node: c.b.node, Part: -1, Data: data})
}

// EndSessions closes the client connections of a user, or of all users for "*", and returns how many it has closed.
// It does not block.
func (b *Broker) EndSessions(user string) (closed int) {
	for _, server := range b.servers {
		for _, conn := range server.Conns() {
			if c, ok := conn.Authenticator().(*client); ok && (user == acl.Wildcard || user == userOf(conn)) && !c.ended.Swap(true) {
				conn.Close()
				closed++
			}
		}
	}
	return closed
}
