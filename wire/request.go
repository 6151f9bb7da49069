package wire

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/slab"
)

// A Request is a request from a client. Its memory and that of its body are reused, and byte fields
// (records) lie in its frame. They are valid until the reply has been written or, if there is nothing
// to write, until both Handle and Reply.Later have returned.
type Request struct {
	Header
	Body kmsg.Request
	Conn *Conn
	Size int // of the frame, in bytes; 0 for a direct message
}

// A Reply is what a handler returns. The replies of a connection are written in the order of its
// requests, except those with OutOfOrder set.
type Reply struct {
	// Response is sent, in the version of the request.
	Response kmsg.Response

	// Records holds the records of a fetch, one list for each partition, in the order of the
	// response; the response's own RecordBatches are ignored then. If Records is nil, the
	// RecordBatches are sent.
	Records [][]slab.Span

	// Later, if set, returns the response instead of Response. While it waits, the connection's next request is
	// started. The connection's writer calls it exactly once, even if None is set. It may only wait for disk I/O or
	// for something that ends with the handler's ctx. A nil response closes the connection, unless None is set.
	Later func() kmsg.Response

	// OutOfOrder, together with Later, writes the response as soon as it is ready, without delaying other
	// responses. Use it only for peers that match responses by correlation id: other nodes do, Kafka clients do
	// not. Later then runs on its own goroutine.
	OutOfOrder bool

	// Mute is how long the connection is throttled before its next request is started (KIP-219).
	Mute time.Duration

	// None means that no response is sent, as for a produce request with acks=0.
	None bool

	// Close closes the connection once this reply and all earlier ones are written.
	Close bool

	// Release, if set, is called once, when the response has been written or never will be. It can return buffers
	// to their pools. For a direct message the client calls it, so it is not called if the client has disconnected.
	Release func()
}

// A Handler handles requests. The requests of one connection are passed to Handle in order, each after Handle has
// returned for the previous one. Different connections are handled concurrently. ctx ends when the connection does,
// even while Handle waits, because the next frame is read ahead. The exception is a ServerConfig.Prompt request:
// the server notices a disconnect only after its Handle has returned.
type Handler interface {
	Handle(ctx context.Context, r *Request) Reply
}

// HandlerFunc is a function that is a [Handler].
type HandlerFunc func(ctx context.Context, r *Request) Reply

// Handle implements [Handler].
func (f HandlerFunc) Handle(ctx context.Context, r *Request) Reply { return f(ctx, r) }
