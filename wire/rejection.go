package wire

import (
	"bufio"
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/brokersim/brokersim/internal/base/wording"
)

// An ExtendedHandler is a Handler that also sets the idle timeout of its connections and is notified of rejected input.
type ExtendedHandler interface {
	Handler

	// MaxIdle returns the idle timeout of connections to this listener; 0 means none.
	MaxIdle(listener string) time.Duration

	// Refused is called when the server rejects a client's input without calling Handle. It must not block.
	Refused(c *Conn, r Rejection)
}

// A Rejection describes what the client sent, and why the server rejected it.
type Rejection struct {
	ClientID  *string // nil if the client did not send one
	What, Why string  // What stays the same when the client retries
}

const plaintextOnlyHint = "this port speaks Kafka's protocol without encryption; set security.protocol=PLAINTEXT"

// reportRejection notifies the host that the connection will be closed because of the client's input.
func (c *Conn) reportRejection(clientID *string, what, why string) {
	if c.server.host != nil {
		c.server.host.Refused(c, Rejection{ClientID: clientID, What: what, Why: why})
	}
}

// rejectLength reports a frame with an invalid length, which usually means that the client speaks another protocol.
// If the frame is an oversized request, its header is buffered in r.
func (c *Conn) rejectLength(e *FrameError, head [4]byte, r *bufio.Reader) {
	switch {
	case head[0] == 0x16 && head[1] == 3: // a TLS handshake record, version 3.x
		c.reportRejection(nil, "TLS", plaintextOnlyHint)
	case isHTTP(string(head[:])):
		c.reportRejection(nil, "HTTP", "this port speaks Kafka's protocol")
	case e.Length < 0:
		c.reportRejection(nil, "a request of negative length", "this port speaks Kafka's protocol")
	default:
		start, _ := r.Peek(r.Buffered())
		h, _, _, _ := ParseHeader(start)
		if apiOf(h.Key) == nil {
			h.ClientID = nil // random bytes would give a different client id each time
		}
		c.reportRejection(h.ClientID, "a request that is too large", fmt.Sprintf("it has %d bytes, and socket.request.max.bytes is %d", e.Length, e.Limit))
	}
}

// isHTTP reports whether four bytes begin a request of HTTP.
func isHTTP(head string) bool {
	for _, method := range []string{"GET ", "HEAD ", "POST ", "PUT ", "DELETE ", "CONNECT ", "OPTIONS ", "TRACE ", "PATCH ", "PRI "} {
		if strings.HasPrefix(method, head) {
			return true
		}
	}
	return false
}

// rejectHeader reports a frame whose header is truncated.
func (c *Conn) rejectHeader(frame []byte) {
	if !c.rejectSASLToken(frame) {
		c.reportRejection(nil, "a message without a header", "this port speaks Kafka's protocol")
	}
}

// rejectVersion reports a request with an unsupported key or version. low and high are the supported versions; ok
// is false if there are none.
func (c *Conn) rejectVersion(h Header, frame []byte, low, high int16, ok bool) {
	switch {
	case c.rejectSASLToken(frame):
	case apiOf(h.Key) == nil: // then the client id is not to be trusted, either
		c.reportRejection(nil, "an unknown request", fmt.Sprintf("Kafka's protocol has no API key %d", h.Key))
	case !ok:
		c.reportRejection(h.ClientID, wording.APIName(h.Key), "ApiVersions does not list it")
	default:
		c.reportRejection(h.ClientID, fmt.Sprintf("%s version %d", wording.APIName(h.Key), h.Version), fmt.Sprintf("ApiVersions lists versions %d to %d", low, high))
	}
}

// rejectSASLToken reports the frame to the host if it is a SASL token, and returns whether it is one.
func (c *Conn) rejectSASLToken(frame []byte) bool {
	if !isSASLToken(frame) {
		return false
	}
	why := "this cluster does not use authentication; set security.protocol=PLAINTEXT"
	if c.authenticator != nil {
		why = "a login must begin with SaslHandshake; set the client's Kafka version to 0.10 or later"
	}
	c.reportRejection(nil, "SASL", why)
	return true
}

// rejectBody reports a request that cannot be decoded.
func (c *Conn) rejectBody(h Header, err error) {
	c.reportRejection(h.ClientID, fmt.Sprintf("%s version %d", wording.APIName(h.Key), h.Version), err.Error())
}

// isSASLToken reports whether a frame that is not a valid request looks like a raw SASL token. A client sends one
// without a handshake if it assumes a very old broker. A PLAIN token has exactly two zero bytes; a request has
// more.
func isSASLToken(frame []byte) bool {
	const kerberos = 0x60
	return len(frame) > 0 && frame[0] == kerberos || bytes.HasPrefix(frame, []byte("n,")) || bytes.Count(frame, []byte{0}) == 2
}
