package wire

import (
	"context"
	"encoding/binary"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// roundTripSerial is roundTrip for a client with one request at a time: the caller also reads the
// answer. The exchange fails if it takes longer than limit allows; within is 0 if there is no
// limit.
func (c *clientConn) roundTripSerial(ctx context.Context, req kmsg.Request, within time.Duration, asParcel bool) (arrival, error) {
	if ctx.Err() != nil {
		return arrival{}, context.Cause(ctx)
	}
	c.closeOnDoneOf(ctx)
	err := c.limit(within)
	var got arrival
	if err == nil {
		got, err = c.exchange(req, asParcel)
	}
	if err != nil {
		c.fail(err)
	}
	ended := ctx.Err() != nil
	if !ended && !c.broken() { // if broken, perhaps by Close, the frame may be what the server answers a client that has gone
		return got, nil
	}
	c.detachContext()
	giveBuffer(got.frame)
	if ended {
		return arrival{}, context.Cause(ctx)
	}
	return arrival{}, c.err
}

// limit makes the connection fail if the exchange that begins now takes longer than within, or up
// to an eighth longer: setting a deadline costs a timer, so one deadline serves many exchanges.
func (c *clientConn) limit(within time.Duration) error {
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

// closeOnDoneOf makes the end of ctx close the connection. Client.detachOldContext has detached any
// other context before. This one stays for later requests with the same ctx.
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

func (c *clientConn) exchange(req kmsg.Request, asParcel bool) (got arrival, err error) {
	h := Header{CorrelationID: c.nextID, ClientID: c.clientID}
	c.nextID++
	if asParcel = asParcel && c.sendParcel(h, req); !asParcel {
		if err := c.write(h, req); err != nil || silent(req) {
			return got, err
		}
	}
	c.hurry.waits.Store(true)
	defer c.hurry.waits.Store(false)
	c.hurryUp()
	if asParcel && c.carrier.AwaitParcel() != nil {
		return arrival{parcel: &c.parcel}, nil
	}
	got.frame, err = c.readAnswer(h.CorrelationID)
	return got, err
}

func (c *clientConn) write(h Header, req kmsg.Request) error {
	c.asked = AppendRequest(c.asked[:0], h, req)
	_, err := c.nc.Write(c.asked)
	if cap(c.asked) > keptBuffer {
		c.asked = nil
	}
	return err
}

func (c *clientConn) readAnswer(id int32) (*[]byte, error) {
	frame, err := readFrame(c.reader, maxResponseBytes, &c.head)
	if err != nil {
		return nil, err
	}
	if len(*frame) < 4 {
		err = errCutOff
	} else if got := int32(binary.BigEndian.Uint32(*frame)); got != id {
		err = fmt.Errorf("response to no request: correlation id %d", got)
	}
	if err != nil {
		giveBuffer(frame)
		return nil, err
	}
	return frame, nil
}

// A hurry asks for an early answer to the one request that is under way.
type hurry struct {
	wanted atomic.Bool // and the server was not told yet
	waits  atomic.Bool // the request has been written, and its answer has not come
}

// Hurry makes the server answer a follower's fetch with what it has instead of waiting for more: see
// Conn.Behind. If the request has not been written yet, that follows as soon as it is. Only a client
// with one request at a time may be hurried, by any goroutine.
func (c *Client) Hurry() {
	c.hurry.wanted.Store(true)
	if !c.hurry.waits.Load() {
		return
	}
	if conn, _ := c.current(); conn != nil {
		conn.hurryUp()
	}
}

// hurryUp sends a request that asks for nothing and has no answer, if that is wanted.
func (c *clientConn) hurryUp() {
	if c.hurry.wanted.Load() && c.hurry.wanted.Swap(false) {
		nothing := kmsg.NewPtrProduceRequest()
		nothing.Version = 9
		_, _ = c.nc.Write(AppendRequest(nil, Header{ClientID: c.clientID}, nothing)) // whoever reads the answer hears of a failure
	}
}

// Release is Close for the goroutine that makes the requests of a client with one at a time. It also lets go of
// the newest request's context, which may live much longer.
func (c *Client) Release() {
	c.Close()
	c.detachOldContext(c.ctx)
}
