// Package bare has Kafka's messages on the simulated network and nothing around them, for the benchmarks
// that show a limit. It believes every byte.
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

	"github.com/brokersim/brokersim/internal/network"
	"github.com/brokersim/brokersim/wire"
)

// An End is one end of a connection, for one goroutine and one kind of request in a flexible version.
type End struct {
	net.Conn
	tb        testing.TB
	in        *bufio.Reader
	got, sent []byte
}

// Connect returns both ends of a connection.
func Connect(tb testing.TB) (asker, answerer *End) {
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

// Ask sends req, and reads the answer into resp under a deadline.
func (e *End) Ask(req kmsg.Request, resp kmsg.Response) error {
	const header = 5
	e.SetReadDeadline(time.Now().Add(time.Minute))
	e.sent = wire.AppendRequest(e.sent[:0], wire.Header{}, req)
	if _, err := e.Write(e.sent); err != nil {
		return err
	}
	if err := e.receive(); err != nil {
		return err
	}
	return resp.ReadFrom(e.got[header:])
}

// Serve answers requests until the connection ends. Both messages are the same each time.
func (e *End) Serve(answer func(kmsg.Request, kmsg.Response)) {
	defer e.Close()
	var req kmsg.Request
	var resp kmsg.Response
	for e.receive() == nil {
		h, body, _, _ := wire.ParseHeader(e.got)
		if req == nil {
			req = kmsg.RequestForKey(h.Key)
			req.SetVersion(h.Version)
			resp = req.ResponseKind()
		}
		if err := req.ReadFrom(body); err != nil {
			e.tb.Error(err)
			return
		}
		answer(req, resp)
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
	_, _ = e.in.Discard(len(head)) // they are there
	e.got = slices.Grow(e.got[:0], size)[:size]
	_, err = io.ReadFull(e.in, e.got)
	return err
}

// Await returns the next news, or the zero value after d.
func Await[T any](news <-chan T, timer *time.Timer, d time.Duration) (got T) {
	if d > 0 {
		timer.Reset(d)
		select {
		case got = <-news:
		case <-timer.C:
		}
	}
	return got
}
