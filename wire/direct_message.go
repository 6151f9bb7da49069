package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A directConn is a simulated connection that can pass a Go value instead of encoded bytes, as long as no fault
// could affect the message. Client.DoWithin and Client.Fetch use such direct messages; request and response fall
// back to bytes independently. This saves CPU time on replicated writes (BenchmarkAckInTurns in bench/peers) and in
// an idle cluster (TestAnIdleHourIsCheap in bench).
type directConn interface {
	Undisturbed() bool
	AcceptParcels(accept func(message any) (ok bool))
	SendParcel(message any) (ok bool)
	ReturnParcel(message any) (ok bool)
	AwaitParcel() (message any)
}

// encodeAllVariable is the environment variable that turns direct messages off, so that a test run can show that
// they change no result. Each new server reads it, because the cache of `go test` does not notice a variable that
// is read before main.
const encodeAllVariable = "BROKERSIM_ENCODE_ALL"

// A directMessage carries an unencoded request to the server, and the response back. The side that received it last
// owns it.
type directMessage struct {
	header  Header
	request kmsg.Request
	reply   Reply // only Response, Records and Release
}

// An incoming is a received message. At most one of its fields is set.
type incoming struct {
	frame  *[]byte
	direct *directMessage
}

// Undisturbed reports whether a round trip would currently have no latency and no observer, such as an interceptor.
// It is always false for a connection that is not simulated.
func (c *Conn) Undisturbed() bool { return c.directConn != nil && c.directConn.Undisturbed() }

// acceptDirect queues a direct message as readAhead would queue a frame. It is only called while readAhead is
// waiting for bytes.
func (c *Conn) acceptDirect(v any) (ok bool) {
	p, ok := v.(*directMessage)
	if !ok || len(c.frames) > 0 || !c.server.acceptsDirect(p) {
		return false
	}
	c.idle.touch()
	c.countQueued()
	c.frames <- incoming{direct: p}
	return true
}

// respondDirect returns the response in the request's direct message, if possible. The client then releases the
// reply.
func (c *Conn) respondDirect(p *pendingReply, resp kmsg.Response) (ok bool) {
	if p.direct == nil {
		return false
	}
	resp.SetVersion(p.header.Version)
	p.direct.reply = Reply{Response: resp, Records: p.Records, Release: p.Release}
	return c.directConn.ReturnParcel(p.direct)
}

// sendDirect sends a request as a direct message, if possible.
func (c *clientConn) sendDirect(h Header, req kmsg.Request) (ok bool) {
	h.Key, h.Version = req.Key(), req.GetVersion()
	c.direct = directMessage{header: h, request: req}
	return c.directConn != nil && c.directConn.SendParcel(&c.direct)
}
