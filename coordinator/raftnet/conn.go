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

// piece is how much must pass within one deadline; a link that is slower would lose Raft's heartbeats
// anyway. It is also as much memory as a frame gets before its bytes have come, and as is kept afterwards.
const piece = 64 << 10

// A conn has frames: a length of four bytes, a kind, and the fields of a message. Its deadlines are about
// progress, not about a whole frame.
type conn struct {
	net.Conn
	in       *bufio.Reader
	patience time.Duration // how long one read or the write of one piece may take at least; 0: for ever
	deadline time.Time
	fields   fields
	frame    []byte
	appended raft.AppendEntriesRequest // the newest: Raft keeps nothing of it but the entries
}

func newConn(nc net.Conn, patience time.Duration) *conn {
	c := &conn{Conn: nc, patience: patience}
	c.in = bufio.NewReaderSize(c, 512)
	return c
}

// extend moves the deadline only now and then, because that costs more than a heartbeat's bytes.
func (c *conn) extend() {
	if c.patience > 0 && time.Until(c.deadline) < c.patience {
		c.deadline = time.Now().Add(c.patience + c.patience/2)
		c.SetDeadline(c.deadline)
	}
}

func (c *conn) Read(b []byte) (int, error) {
	c.extend()
	return c.Conn.Read(b)
}

func (c *conn) Write(b []byte) (n int, err error) {
	for m := 0; n < len(b) && err == nil; n += m {
		c.extend()
		m, err = c.Conn.Write(b[n:min(n+piece, len(b))])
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
	if cap(frame) <= piece {
		c.frame = frame
	}
}

// receive reads a frame, whose fields are then to be read.
func (c *conn) receive() (kind, error) {
	head, err := c.in.Peek(5)
	if err != nil {
		return 0, err
	}
	size, k, frame := int64(binary.BigEndian.Uint32(head)), kind(head[4]), c.frame[:0]
	for _, err = c.in.Discard(5); int64(len(frame)) < size && err == nil; {
		have, more := len(frame), int(min(size-int64(len(frame)), piece))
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

func (c *conn) receiveAnswer(to kind, resp any) error {
	switch k, err := c.receive(); {
	case err != nil:
		return err
	case k != to:
		return errMalformed
	}
	return c.fields.read(resp)
}
