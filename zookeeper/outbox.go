package zookeeper

import (
	"context"
	"net"
	"sync"

	"github.com/brokersim/brokersim/zookeeper/jute"
)

// maxConnBytes limits the memory for one connection's unsent messages and, separately, for its watches. A connection
// that exceeds either limit is closed.
const maxConnBytes = 64 << 20

// An outbox queues the responses and watch events of a connection in order, so that senders never wait for the
// client.
type outbox struct {
	disconnect context.CancelFunc
	overflowed func()        // called once, when the outbox closes the connection because it is full
	filled     chan struct{} // one slot; signalled when there are frames to write
	written    chan struct{} // one slot; signalled after each write

	mu        sync.Mutex  // no other lock is taken while it is held
	frames    jute.Fields // ready to be written
	held      jute.Fields // the messages that were put since hold was called
	holding   bool
	in, out   int64 // total bytes made ready for writing, and total bytes written
	abandoned bool
}

func newOutbox(disconnect context.CancelFunc, overflowed func()) *outbox {
	return &outbox{disconnect: disconnect, overflowed: overflowed, filled: make(chan struct{}, 1), written: make(chan struct{}, 1)}
}

func (o *outbox) put(message jute.Fields) {
	if full := o.add(message); full {
		o.overflowed()
		o.disconnect()
	}
}

// add queues a message. It returns true for the first message that does not fit, and drops that message and all later
// ones.
func (o *outbox) add(message jute.Fields) (full bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case o.abandoned:
	case len(o.frames)+len(o.held)+len(message) > maxConnBytes:
		o.abandoned = true
		return true
	case o.holding:
		o.held = o.held.Buffer(message)
	default:
		o.frames = o.frames.Buffer(message)
		o.in += int64(4 + len(message))
		signal(o.filled)
	}
	return false
}

// hold keeps the messages that are put from now on from being written, until release is called.
func (o *outbox) hold() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.holding = true
}

func (o *outbox) release() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.held) > 0 {
		o.frames = append(o.frames, o.held...)
		o.in += int64(len(o.held))
		signal(o.filled)
	}
	o.held, o.holding = nil, false
}

// abandon closes the connection. Messages that are put later are dropped, because a watch event before them may be
// missing.
func (o *outbox) abandon() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.abandoned = true
	o.disconnect()
}

// flush waits until all messages that were put so far, except held ones, are written.
func (o *outbox) flush(ctx context.Context) error {
	for goal, out := o.progress(); out < goal && ctx.Err() == nil; _, out = o.progress() {
		select {
		case <-o.written:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

func (o *outbox) progress() (in, out int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.in, o.out
}

// writeTo writes until ctx ends or the connection fails, and closes it.
func (o *outbox) writeTo(ctx context.Context, nc net.Conn) {
	closed := make(chan struct{})
	context.AfterFunc(ctx, func() {
		nc.Close() // unblocks a pending write and the reading goroutine
		close(closed)
	})
	for {
		select {
		case <-o.filled:
		case <-closed:
			return
		}
		o.mu.Lock()
		frames := o.frames
		o.frames = nil
		o.mu.Unlock()
		if _, err := nc.Write(frames); err != nil {
			o.abandon()
			<-closed
			return
		}
		o.mu.Lock()
		o.out += int64(len(frames))
		o.mu.Unlock()
		signal(o.written)
	}
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
