// Package bare exchanges Kafka messages over the simulated network with the least possible overhead, for baseline
// benchmarks. It does not validate its input.
package bare

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/sim/network"
	"github.com/brokersim/brokersim/wire"
)

// An End is one end of a connection. It supports one goroutine and one request type, in a flexible version.
type End struct {
	net.Conn
	tb             testing.TB
	in             *bufio.Reader
	received, sent []byte
}

// Connect returns both ends of a connection.
func Connect(tb testing.TB) (client, server *End) {
	n := network.New(1)
	end := func(nc net.Conn, err error) *End {
		if err != nil {
			tb.Fatal(err)
		}
		return &End{Conn: nc, tb: tb, in: bufio.NewReader(nc)}
	}
	l, err := n.Host("there").Listen("there:1", true)
	if err != nil {
		tb.Fatal(err)
	}
	defer l.Close()
	return end(n.Host("here").DialContext(tb.Context(), "tcp", "there:1")), end(l.Accept())
}

// RoundTrip sends req and reads the response into resp, with a read deadline.
func (e *End) RoundTrip(req kmsg.Request, resp kmsg.Response) error {
	const header = 5
	e.SetReadDeadline(time.Now().Add(time.Minute))
	e.sent = wire.AppendRequest(e.sent[:0], wire.Header{}, req)
	if _, err := e.Write(e.sent); err != nil {
		return err
	}
	if err := e.receive(); err != nil {
		return err
	}
	return resp.ReadFrom(e.received[header:])
}

// Serve handles requests until the connection closes. It reuses one request and one response object for all calls.
func (e *End) Serve(handle func(kmsg.Request, kmsg.Response)) {
	defer e.Close()
	var req kmsg.Request
	var resp kmsg.Response
	for e.receive() == nil {
		h, body, _, _ := wire.ParseHeader(e.received)
		if req == nil {
			req = kmsg.RequestForKey(h.Key)
			req.SetVersion(h.Version)
			resp = req.ResponseKind()
		}
		if err := req.ReadFrom(body); err != nil {
			e.tb.Error(err)
			return
		}
		handle(req, resp)
		e.sent = wire.AppendResponse(e.sent[:0], h.CorrelationID, resp)
		if _, err := e.Write(e.sent); err != nil {
			return
		}
	}
}

func (e *End) receive() error {
	head, err := e.in.Peek(4)
	if err != nil {
		return err
	}
	size := int(binary.BigEndian.Uint32(head))
	_, _ = e.in.Discard(len(head)) // cannot fail after Peek
	e.received = slices.Grow(e.received[:0], size)[:size]
	_, err = io.ReadFull(e.in, e.received)
	return err
}

// Await returns the next value from ch, or the zero value after d.
func Await[T any](ch <-chan T, timer *time.Timer, d time.Duration) (got T) {
	if d > 0 {
		timer.Reset(d)
		select {
		case got = <-ch:
		case <-timer.C:
		}
	}
	return got
}
