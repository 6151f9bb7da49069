package wire

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/slab"
)

// A Request is a request from a client. Its memory and that of its body are reused, and byte fields
// (records) lie in its frame. They are valid until the reply has been written or, if there is nothing
// to write, until both Handle and Reply.Later have returned.
type Request struct {
	Header
	Body kmsg.Request
	Conn *Conn
	Size int // of the frame, in bytes; 0 for a parcel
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

	// Later, if set, returns the response instead. While it waits, the connection's next request is
	// begun. It is called exactly once, by the connection's writer, even if None is set. Whatever
	// it waits for must end with the handler's ctx, or be a disk call. A nil response closes the
	// connection, unless None is set.
	Later func() kmsg.Response

	// OutOfOrder, together with Later, takes the response out of order: it is written as soon as it
	// is known, and holds no other back. This is only for a peer that tells answers apart by their
	// correlation ids, as another node does and a Kafka client does not. Later is then called on a
	// goroutine of its own.
	OutOfOrder bool

	// Mute is how long the connection's next request waits before it is begun (KIP-219).
	Mute time.Duration

	// None means that no response is sent, as for a produce request with acks=0.
	None bool

	// Close closes the connection once this reply and all earlier ones are written.
	Close bool

	// Release, if set, is called once, when the response has been written or never will be.
	// It can give buffers back. For a parcel it is the client that calls it, or nobody if that has gone.
	Release func()
}

// A Handler answers requests. The requests of one connection are passed to Handle in order, each
// after Handle has returned for the previous one; those of different connections are handled
// concurrently. ctx ends when the connection does, even while Handle waits, since the next frame is
// read ahead. The exception is a prompt request (ServerConfig.Prompt): until its Handle has
// returned, nobody notices that the client has closed the connection.
type Handler interface {
	Handle(ctx context.Context, r *Request) Reply
}

// HandlerFunc is a function that is a [Handler].
type HandlerFunc func(ctx context.Context, r *Request) Reply

// Handle implements [Handler].
func (f HandlerFunc) Handle(ctx context.Context, r *Request) Reply { return f(ctx, r) }
