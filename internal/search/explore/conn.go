package explore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/search/exact"
)

// A conn is a connection of a Process. It reaches a point before the broker can get each request, and before the
// client can get each response. Its methods may be called by the goroutines of a Command.
type conn struct {
	net.Conn
	reader  io.Reader // Conn, or a filter of it
	process *Process
	peer    string // the node at the other end
	kafka   bool   // false for a connection to ZooKeeper or to a program
	broken  atomic.Bool
	written atomic.Bool

	mu                  sync.Mutex
	requests, responses frameScanner
	pending             []*Request // oldest first
}

// A Request is a request of a Process to a broker.
type Request struct {
	Broker       string // such as "broker-1"
	Key, Version int16
	// OnResponse, if an Observer has set it, is called just before the client gets the response. head has up to
	// responseHeadSize bytes, from the correlation id on.
	OnResponse func(head []byte)

	correlationID uint32
	responseHead  []byte
}

// An Observer is called just before a Process sends a request, in the client's goroutine.
type Observer func(*Request)

// responseHeadSize covers a response's header, throttle time and error code.
const responseHeadSize = 16

// maxPending limits the requests that a conn remembers. A produce request with acks=0 never gets a response.
const maxPending = 4096

func newConn(inner net.Conn, p *Process) *conn {
	peer, _, _ := net.SplitHostPort(inner.RemoteAddr().String())
	return &conn{
		Conn: inner, reader: inner, process: p, peer: peer, kafka: classOf(peer) == Brokers,
		requests: frameScanner{headSize: 256}, responses: frameScanner{headSize: responseHeadSize},
	}
}

// errTLS explains why the search fails a run whose program uses TLS.
var errTLS = errors.New("the fault search places faults between a program's requests, which it cannot read under TLS; " +
	"search on a cluster without TLS, where SASL and ACLs still work")

// startsTLS reports whether b is the first write of the connection, and begins a TLS handshake.
func (c *conn) startsTLS(b []byte) bool {
	return !c.written.Swap(true) && c.kafka && bytes.HasPrefix(b, []byte{0x16, 3})
}

func (c *conn) Write(b []byte) (int, error) {
	c.checkUser()
	defer exact.Leave()()
	if c.startsTLS(b) {
		c.process.program.run.Error(errTLS)
		return 0, errTLS
	}
	for _, q := range c.scanRequests(b) {
		if check := c.process.program.run.config.CheckRequest; check != nil {
			check(c.process.program.run, q.Key)
		}
		c.process.reach(sends, kmsg.NameForKey(q.Key), c)
		if c.process.observe != nil {
			c.process.observe(q)
		}
	}
	if err := c.checkAlive("write"); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

func (c *conn) Read(b []byte) (int, error) {
	defer exact.Leave()()
	n, err := c.reader.Read(b)
	for _, q := range c.scanResponses(b[:n]) {
		c.process.reach(gets, kmsg.NameForKey(q.Key), c)
		if q.OnResponse != nil && c.checkAlive("read") == nil {
			q.OnResponse(q.responseHead)
		}
	}
	if err := c.checkAlive("read"); err != nil {
		return 0, err
	}
	return n, err
}

func (c *conn) Close() error {
	defer exact.Leave()()
	p := c.process
	p.mu.Lock()
	p.conns = slices.DeleteFunc(p.conns, func(other *conn) bool { return other == c })
	p.mu.Unlock()
	return c.Conn.Close()
}

func (c *conn) SetDeadline(t time.Time) error {
	defer exact.Leave()()
	return c.Conn.SetDeadline(t)
}

func (c *conn) SetReadDeadline(t time.Time) error {
	defer exact.Leave()()
	return c.Conn.SetReadDeadline(t)
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	defer exact.Leave()()
	return c.Conn.SetWriteDeadline(t)
}

// reset breaks the connection. A message that is just passing is lost.
func (c *conn) reset() {
	c.broken.Store(true)
	_ = c.Close()
}

// checkAlive waits while the process is paused. It returns an error if the process has ended or the connection was reset.
func (c *conn) checkAlive(op string) error {
	if c.process.gate.Pass() != nil || c.broken.Load() {
		return &net.OpError{Op: op, Net: "tcp", Addr: c.RemoteAddr(), Err: os.NewSyscallError(op, syscall.ECONNRESET)}
	}
	return nil
}

// scanRequests returns the requests whose heads end in b.
func (c *conn) scanRequests(b []byte) (found []*Request) {
	if !c.kafka {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.requests.scan(b, func(head []byte) {
		if len(head) < 8 {
			return
		}
		q := &Request{
			Broker: c.peer, Key: int16(binary.BigEndian.Uint16(head)), Version: int16(binary.BigEndian.Uint16(head[2:])),
			correlationID: binary.BigEndian.Uint32(head[4:]),
		}
		found, c.pending = append(found, q), append(c.pending[max(0, len(c.pending)+1-maxPending):], q)
		switch q.Key {
		case kmsg.JoinGroup.Int16():
			c.process.program.run.noteSessionTimeout(sessionTimeout(head))
		case kmsg.ConsumerGroupHeartbeat.Int16(), kmsg.ShareGroupHeartbeat.Int16():
			c.process.program.run.noteSessionTimeout(serverSideSession)
		}
	})
	return found
}

// scanResponses returns the requests that are answered by the responses whose heads end in b.
func (c *conn) scanResponses(b []byte) (found []*Request) {
	if !c.kafka {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.responses.scan(b, func(head []byte) {
		matches := func(q *Request) bool { return len(head) >= 4 && q.correlationID == binary.BigEndian.Uint32(head) }
		if i := slices.IndexFunc(c.pending, matches); i >= 0 {
			c.pending[i].responseHead = slices.Clone(head)
			found, c.pending = append(found, c.pending[i]), c.pending[i+1:] // a broker responds in order
		}
	})
	return found
}

// serverSideSession is the default session timeout of a member that does not choose its own.
const serverSideSession = 45 * time.Second

// sessionTimeout returns the session timeout in the head of a JoinGroup request, or 0 if the head does not reach it.
func sessionTimeout(head []byte) time.Duration {
	const firstFlexibleVersion = 6
	rest := head[8:]
	take := func(n int) (value int) {
		if n > len(rest) {
			rest = nil
			return 0
		}
		for _, b := range rest[:n] {
			value = value<<8 | int(b)
		}
		rest = rest[n:]
		return value
	}
	skipString := func() { take(max(0, int(int16(take(2))))) }
	skipString() // the client id
	if binary.BigEndian.Uint16(head[2:]) < firstFlexibleVersion {
		skipString() // the group id
	} else if tags, length := take(1), take(1); tags == 0 && length > 0 && length < 128 {
		take(length - 1)
	} else {
		return 0
	}
	return time.Duration(max(0, int32(take(4)))) * time.Millisecond
}

// A frameScanner finds the messages in one direction of a connection, however the bytes are split into calls. Each
// message begins with its length in four bytes.
type frameScanner struct {
	headSize int    // how many bytes after the length the caller wants to see
	head     []byte // the beginning of the current message, with its length
	skip     int64  // the remaining bytes of a message whose head has been reported
}

// scan calls found with the head of each message, as soon as the head is complete.
func (s *frameScanner) scan(b []byte, found func(head []byte)) {
	for len(b) > 0 {
		if s.skip > 0 {
			n := min(s.skip, int64(len(b)))
			s.skip, b = s.skip-n, b[n:]
			continue
		}
		n := min(s.want()-len(s.head), len(b))
		s.head, b = append(s.head, b[:n]...), b[n:]
		if len(s.head) == s.want() {
			found(s.head[4:])
			s.skip, s.head = s.length()-int64(len(s.head)-4), s.head[:0]
		}
	}
}

// want returns how long s.head must become, as far as that is known.
func (s *frameScanner) want() int {
	if len(s.head) < 4 {
		return 4
	}
	return 4 + int(min(s.length(), int64(s.headSize)))
}

func (s *frameScanner) length() int64 { return int64(binary.BigEndian.Uint32(s.head)) }
