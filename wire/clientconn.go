package wire

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// queuedRequests is how many requests may wait for the writer before Do waits.
	queuedRequests = 16
	// maxAbandoned is how many responses may be outstanding for canceled requests before the connection is
	// considered broken.
	maxAbandoned = 1000
)

// A clientConn is one connection of a [Client].
type clientConn struct {
	nc       net.Conn
	clientID *string
	queue    chan *[]byte  // encoded frames, in the order in which they are written
	done     chan struct{} // closed when the connection is broken
	reader   io.Reader     // only for the goroutine that reads the responses
	head     [4]byte       // buffer for the length prefix of the frame being read

	// With OneAtATime, only the calling goroutine uses these fields.
	encoded    []byte        // the latest request, encoded
	direct     directMessage // the latest request, if sent as a direct message
	directConn directConn    // nc, if it supports direct messages
	deadline   time.Time     // the deadline set on nc; zero if none
	onDone     closeOnDone
	interrupt  *interruptState // shared with the Client

	mu        sync.Mutex
	err       error // why the connection is broken; nil if it is not
	nextID    int32
	calls     map[int32]chan *[]byte // by correlation id; nil: the caller has given up
	abandoned int
}

// newClientConn takes over nc.
func newClientConn(nc net.Conn, clientID string) *clientConn {
	c := &clientConn{nc: nc, clientID: &clientID, queue: make(chan *[]byte, queuedRequests),
		done: make(chan struct{}), calls: make(map[int32]chan *[]byte)}
	c.reader = bufio.NewReaderSize(nc, readBuffer)
	c.directConn, _ = nc.(directConn)
	return c
}

// roundTrip sends req and waits for the frame of its response. The frame is nil if the request has
// no response.
func (c *clientConn) roundTrip(ctx context.Context, req kmsg.Request) (*[]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, context.Cause(ctx)
	}
	noResponse := expectsNoResponse(req)
	id, response := c.register(noResponse)
	buf := getBuffer(0)
	*buf = AppendRequest(*buf, Header{CorrelationID: id, ClientID: c.clientID}, req)
	select {
	case c.queue <- buf:
	case <-ctx.Done():
		c.forget(id)
		putBuffer(buf)
		return nil, context.Cause(ctx)
	case <-c.done:
		return nil, c.err
	}
	if noResponse {
		return nil, nil
	}
	select {
	case frame := <-response:
		return frame, nil
	case <-ctx.Done():
		c.abandon(id)
		return nil, context.Cause(ctx)
	case <-c.done:
	}
	select { // the response may have arrived just before the connection broke
	case frame := <-response:
		return frame, nil
	default:
		return nil, c.err
	}
}

// expectsNoResponse reports whether req is a produce request with acks=0.
func expectsNoResponse(req kmsg.Request) bool {
	produce, ok := req.(*kmsg.ProduceRequest)
	return ok && produce.Acks == 0
}

func (c *clientConn) register(noResponse bool) (int32, chan *[]byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	id := c.nextID
	c.nextID++
	response := make(chan *[]byte, 1)
	if !noResponse {
		c.calls[id] = response
	}
	return id, response
}

// forget drops a call that was never sent.
func (c *clientConn) forget(id int32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.calls, id)
}

// abandon drops a call whose response may still come.
func (c *clientConn) abandon(id int32) {
	c.mu.Lock()
	if _, ok := c.calls[id]; ok {
		c.calls[id] = nil
		c.abandoned++
	}
	tooMany := c.abandoned > maxAbandoned
	c.mu.Unlock()
	if tooMany {
		c.fail(errors.New("too many requests without a response"))
	}
}

func (c *clientConn) writeRequests() {
	for {
		select {
		case buf := <-c.queue:
			_, err := c.nc.Write(*buf)
			putBuffer(buf)
			if err != nil {
				c.fail(err)
				return
			}
		case <-c.done:
			return
		}
	}
}

func (c *clientConn) readResponses() {
	for {
		buf, err := readFrame(c.reader, maxResponseBytes, &c.head)
		if err == nil {
			err = c.deliver(buf)
		}
		if err != nil {
			putBuffer(buf)
			c.fail(err)
			return
		}
	}
}

// deliver hands a response to its caller.
func (c *clientConn) deliver(frame *[]byte) error {
	if len(*frame) < 4 {
		return errTruncated
	}
	id := int32(binary.BigEndian.Uint32(*frame))
	c.mu.Lock()
	response, ok := c.calls[id]
	delete(c.calls, id)
	if ok && response == nil {
		c.abandoned--
	}
	c.mu.Unlock()
	switch {
	case !ok:
		return fmt.Errorf("response with unknown correlation id %d", id)
	case response == nil:
		putBuffer(frame)
	default:
		response <- frame // never blocks: the channel has room for one
	}
	return nil
}

// fail closes the connection and marks it as broken. Only the first reason is kept.
func (c *clientConn) fail(err error) {
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	c.mu.Lock()
	first := c.err == nil
	if first {
		c.err = fmt.Errorf("connection to %s: %w", c.nc.RemoteAddr(), err)
		close(c.done)
	}
	c.mu.Unlock()
	if first {
		c.nc.Close()
	}
}

func (c *clientConn) broken() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}
