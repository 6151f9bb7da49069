package wire

import (
	"context"
	"encoding/binary"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// roundTripSerial is roundTrip for a OneAtATime client: the calling goroutine also reads the response. within is
// the timeout (see setTimeout), or 0 for none.
func (c *clientConn) roundTripSerial(ctx context.Context, req kmsg.Request, within time.Duration, direct bool) (incoming, error) {
	if ctx.Err() != nil {
		return incoming{}, context.Cause(ctx)
	}
	c.closeOnDoneOf(ctx)
	err := c.setTimeout(within)
	var got incoming
	if err == nil {
		got, err = c.exchange(req, direct)
	}
	if err != nil {
		c.fail(err)
	}
	ended := ctx.Err() != nil
	if !ended && !c.broken() { // if Close broke the connection, the frame may be the server's response to a departed client
		return got, nil
	}
	c.detachContext()
	putBuffer(got.frame)
	if ended {
		return incoming{}, context.Cause(ctx)
	}
	return incoming{}, c.err
}

// setTimeout makes the next exchange fail after within, or up to an eighth later. The slack lets one deadline serve
// many exchanges, because setting a deadline costs a timer.
func (c *clientConn) setTimeout(within time.Duration) error {
	if within <= 0 {
		if c.deadline.IsZero() {
			return nil
		}
		c.deadline = time.Time{}
		return c.nc.SetDeadline(c.deadline)
	}
	now := time.Now()
	if left := c.deadline.Sub(now); left >= within && left <= within+within/8 {
		return nil
	}
	c.deadline = now.Add(within + within/8)
	return c.nc.SetDeadline(c.deadline)
}

// A closeOnDone closes a connection when a context ends.
type closeOnDone struct {
	ctx   context.Context
	stop  func() bool
	ended chan struct{} // closed once ctx has ended and the connection has failed
}

// closeOnDoneOf closes the connection when ctx ends. Client.detachOldContext has already detached any other
// context. ctx stays attached for later requests that use it.
func (c *clientConn) closeOnDoneOf(ctx context.Context) {
	if c.onDone.ctx == ctx {
		return
	}
	ended := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(ended)
		c.fail(context.Cause(ctx)) // ends the read and the write
	})
	c.onDone = closeOnDone{ctx, stop, ended}
}

// detachContext undoes closeOnDoneOf. If the context has ended, it waits until the connection has
// failed.
func (c *clientConn) detachContext() {
	if c.onDone.ctx != nil && !c.onDone.stop() {
		<-c.onDone.ended
	}
	c.onDone = closeOnDone{}
}

func (c *clientConn) exchange(req kmsg.Request, direct bool) (got incoming, err error) {
	h := Header{CorrelationID: c.nextID, ClientID: c.clientID}
	c.nextID++
	if direct = direct && c.sendDirect(h, req); !direct {
		if err := c.write(h, req); err != nil || expectsNoResponse(req) {
			return got, err
		}
	}
	c.interrupt.waiting.Store(true)
	defer c.interrupt.waiting.Store(false)
	c.sendInterrupt()
	if direct && c.directConn.AwaitParcel() != nil {
		return incoming{direct: &c.direct}, nil
	}
	got.frame, err = c.readResponse(h.CorrelationID)
	return got, err
}

func (c *clientConn) write(h Header, req kmsg.Request) error {
	c.encoded = AppendRequest(c.encoded[:0], h, req)
	_, err := c.nc.Write(c.encoded)
	if cap(c.encoded) > maxKeptBuffer {
		c.encoded = nil
	}
	return err
}

func (c *clientConn) readResponse(id int32) (*[]byte, error) {
	frame, err := readFrame(c.reader, maxResponseBytes, &c.head)
	if err != nil {
		return nil, err
	}
	if len(*frame) < 4 {
		err = errTruncated
	} else if got := int32(binary.BigEndian.Uint32(*frame)); got != id {
		err = fmt.Errorf("response with unknown correlation id %d", got)
	}
	if err != nil {
		putBuffer(frame)
		return nil, err
	}
	return frame, nil
}

// An interruptState tracks a caller's wish to end the long poll of the request in progress.
type interruptState struct {
	wanted  atomic.Bool // Hurry was called, and the server has not been notified yet
	waiting atomic.Bool // the request has been written, and its response has not arrived
}

// Hurry interrupts a follower's fetch: the server responds with the data that it has instead of waiting for more
// (see Conn.Behind). If the request has not been written yet, the interrupt is sent right after it. Hurry requires
// OneAtATime, and may be called from any goroutine.
func (c *Client) Hurry() {
	c.interrupt.wanted.Store(true)
	if !c.interrupt.waiting.Load() {
		return
	}
	if conn, _ := c.current(); conn != nil {
		conn.sendInterrupt()
	}
}

// sendInterrupt sends an empty acks=0 produce request, which has no response, if Hurry has asked for an interrupt.
func (c *clientConn) sendInterrupt() {
	if c.interrupt.wanted.Load() && c.interrupt.wanted.Swap(false) {
		empty := kmsg.NewPtrProduceRequest()
		empty.Version = 9
		_, _ = c.nc.Write(AppendRequest(nil, Header{ClientID: c.clientID}, empty)) // the reader of the response will see any failure
	}
}

// Release closes a OneAtATime client, like Close, but only the goroutine that makes the client's requests may call it.
// It also removes the callback that the client registered on the latest request's context. That context may live much
// longer than the client, and would keep the connection in memory.
func (c *Client) Release() {
	c.Close()
	c.detachOldContext(c.ctx)
}
