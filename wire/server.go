package wire

import (
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"maps"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/brokersim/brokersim/internal/base/clock"
)

// ServerConfig says what a [Server] serves.
type ServerConfig struct {
	Listener net.Listener
	Name     string  // of the listener, as Kafka names them: INTERNAL, CLIENTS
	Handler  Handler // may be an ExtendedHandler

	// Versions returns the accepted versions of an API key; ok is false for a key that is not
	// served. If it is nil, everything that kmsg can decode is accepted.
	Versions func(key int16) (low, high int16, ok bool)

	// Prompt reports whether requests with this key are non-blocking: Handle waits for nothing but this node's own
	// disk. The goroutine that reads the connection may handle such requests itself, and reads nothing meanwhile.
	// That saves one goroutine wakeup per request (BenchmarkExchange/rf=1 in bench). If Prompt is nil, no key
	// qualifies.
	Prompt func(key int16) bool

	// TurnAway, if set, is called for each new connection and can reject it, for example for a connection quota. If
	// it returns a positive duration, the server holds the connection for that long and closes it. It may block, which delays
	// only this connection.
	TurnAway func(*Conn) time.Duration

	// NewAuthenticator, if set, returns the Authenticator of a new connection. It must not block.
	NewAuthenticator func(*Conn) Authenticator

	MaxRequestBytes int          // default DefaultMaxRequestBytes
	Logger          *slog.Logger // default: discard
	OnClose         func(*Conn)  // called by a connection's last goroutine, after the others have ended
	OnFull          func(error)  // called with the reason each time that Accept fails temporarily
}

// A Server serves Kafka's protocol on one listener. Each connection has three goroutines: one reads ahead and
// handles ServerConfig.Prompt requests, one handles all other requests, and one writes. Serve runs in its caller's
// goroutine. Close waits for all of them.
type Server struct {
	cfg    ServerConfig
	host   ExtendedHandler // the handler, if it implements ExtendedHandler
	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	wg     sync.WaitGroup // for the connections, and for Serve

	encodeAll bool // the server accepts no direct messages

	mu     sync.Mutex
	conns  map[*Conn]struct{}
	closed bool
}

// NewServer returns a server. Call Serve to start it.
func NewServer(cfg ServerConfig) *Server {
	if cfg.MaxRequestBytes <= 0 {
		cfg.MaxRequestBytes = DefaultMaxRequestBytes
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	s := &Server{cfg: cfg, conns: make(map[*Conn]struct{}), encodeAll: os.Getenv(encodeAllVariable) != ""}
	s.host, _ = cfg.Handler.(ExtendedHandler)
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// mayHandleInline reports whether the goroutine that reads the connection may handle the request in a frame.
func (s *Server) mayHandleInline(frame []byte) bool {
	return s.cfg.Prompt != nil && len(frame) >= 2 && s.cfg.Prompt(int16(binary.BigEndian.Uint16(frame)))
}

// Serve accepts connections until Close, and then returns nil. If the listener fails otherwise,
// Serve returns the error; open connections are served until Close.
func (s *Server) Serve() error {
	if !s.addGoroutine() {
		return nil
	}
	defer s.wg.Done()
	for {
		nc, err := s.cfg.Listener.Accept()
		if err != nil {
			if s.ctx.Err() != nil {
				return nil
			}
			if t, ok := errors.AsType[net.Error](err); ok && t.Timeout() || isTemporary(err) {
				if s.cfg.OnFull != nil {
					s.cfg.OnFull(err)
				}
				clock.Sleep(s.ctx, 10*time.Millisecond)
				continue
			}
			return err
		}
		s.start(nc)
	}
}

// addGoroutine registers a goroutine that Close must wait for. It returns false if the server is closed
// already.
func (s *Server) addGoroutine() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return false
	}
	s.wg.Add(1)
	return true
}

// isTemporary reports whether the next accept may succeed although this one has failed: the process
// is out of file descriptors, or the peer gave up while it was in the queue.
func isTemporary(err error) bool {
	t, ok := err.(interface{ Temporary() bool })
	return ok && t.Temporary()
}

// versions returns the accepted versions of an API key.
func (s *Server) versions(key int16) (low, high int16, ok bool) {
	a := apiOf(key)
	switch {
	case a == nil:
		return 0, 0, false
	case s.cfg.Versions == nil:
		return 0, a.maxVersion, true
	}
	low, high, ok = s.cfg.Versions(key)
	return low, min(high, a.maxVersion), ok
}

func (s *Server) start(nc net.Conn) {
	c := newConn(s, nc)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		nc.Close()
		return
	}
	s.conns[c] = struct{}{}
	s.wg.Go(func() {
		if !c.rejectIfThrottled() && c.login() {
			c.serve()
		}
		if s.cfg.OnClose != nil {
			s.cfg.OnClose(c)
		}
		s.mu.Lock()
		delete(s.conns, c)
		s.mu.Unlock()
	})
}

// Close closes the listener and every connection, and waits for all goroutines of the server. The
// contexts of handlers end first.
func (s *Server) Close() error {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.cancel()
	err := s.cfg.Listener.Close()
	for _, c := range s.Conns() {
		c.Close()
	}
	s.wg.Wait()
	if errors.Is(err, net.ErrClosed) {
		err = nil
	}
	return err
}

// Conns returns the connections that are open now, in no particular order.
func (s *Server) Conns() []*Conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.conns))
}
