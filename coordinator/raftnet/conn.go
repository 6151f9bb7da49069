package raftnet

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// chunkSize is how many bytes must be written within one deadline; a slower link would lose Raft's heartbeats anyway.
// It also limits the memory that is allocated for a frame before its bytes arrive, and the size of the buffer that is
// kept for reuse.
const chunkSize = 64 << 10

// A conn sends and receives frames: a four-byte length, a kind, and the fields of a message. Its deadline applies to
// each read and to each written chunk, not to a whole frame.
type conn struct {
	net.Conn
	in       *bufio.Reader
	timeout  time.Duration // the minimum time allowed for one read or the write of one chunk; 0 means no limit
	deadline time.Time
	fields   fields
	frame    []byte
	appended raft.AppendEntriesRequest // reused for each received request, because Raft keeps only its entries
}

func newConn(nc net.Conn, timeout time.Duration) *conn {
	c := &conn{Conn: nc, timeout: timeout}
	c.in = bufio.NewReaderSize(c, 512)
	return c
}

// extendDeadline moves the deadline only when less than the timeout remains, because setting a deadline costs more
// than sending a heartbeat.
func (c *conn) extendDeadline() {
	if c.timeout > 0 && time.Until(c.deadline) < c.timeout {
		c.deadline = time.Now().Add(c.timeout + c.timeout/2)
		c.SetDeadline(c.deadline)
	}
}

func (c *conn) Read(b []byte) (int, error) {
	c.extendDeadline()
	return c.Conn.Read(b)
}

func (c *conn) Write(b []byte) (n int, err error) {
	for m := 0; n < len(b) && err == nil; n += m {
		c.extendDeadline()
		m, err = c.Conn.Write(b[n:min(n+chunkSize, len(b))])
	}
	return n, err
}

func (c *conn) send(k kind, message any) error {
	c.fields = fields{buf: append(c.frame[:0], 0, 0, 0, 0, byte(k))}
	c.fields.of(message)
	frame := c.fields.buf
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-5))
	_, err := c.Write(frame)
	c.reuse(frame)
	return err
}

func (c *conn) reuse(frame []byte) {
	if cap(frame) <= chunkSize {
		c.frame = frame
	}
}

// receive reads one frame into c.fields, from which the caller then decodes the message.
func (c *conn) receive() (kind, error) {
	head, err := c.in.Peek(5)
	if err != nil {
		return 0, err
	}
	size, k, frame := int64(binary.BigEndian.Uint32(head)), kind(head[4]), c.frame[:0]
	for _, err = c.in.Discard(5); int64(len(frame)) < size && err == nil; {
		have, more := len(frame), int(min(size-int64(len(frame)), chunkSize))
		frame = slices.Grow(frame, more)[:have+more]
		_, err = io.ReadFull(c.in, frame[have:])
	}
	c.reuse(frame)
	c.fields = fields{buf: frame, reading: true}
	return k, err
}

func (c *conn) receiveRequest() (k kind, req any, err error) {
	if k, err = c.receive(); err != nil {
		return k, nil, err
	}
	if k == appendEntries {
		c.appended.Entries, req = nil, &c.appended
	} else {
		req = k.request()
	}
	return k, req, c.fields.read(req)
}

func (c *conn) receiveResponse(to kind, resp any) error {
	switch k, err := c.receive(); {
	case err != nil:
		return err
	case k != to:
		return errMalformed
	}
	return c.fields.read(resp)
}
