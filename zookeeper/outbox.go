package zookeeper

import (
	"context"
	"net"
	"sync"

	"github.com/brokersim/brokersim/zookeeper/jute"
)

// maxHeld is how many bytes are kept for one connection: of what it has not read, and of its watches.
// Beyond that it is closed.
const maxHeld = 64 << 20

// An outbox holds the answers and events of a connection, in their order, so that nobody who has one
// to send waits for the client.
type outbox struct {
	hangUp     context.CancelFunc
	overflowed func()        // called once, when the outbox closes the connection because it is full
	filled     chan struct{} // one slot
	written    chan struct{} // one slot

	mu        sync.Mutex  // a leaf
	frames    jute.Fields // ready to be written
	held      jute.Fields // put since hold was called
	holding   bool
	in, out   int64 // how many bytes were ready, and written
	abandoned bool
}

func newOutbox(hangUp context.CancelFunc, overflowed func()) *outbox {
	return &outbox{hangUp: hangUp, overflowed: overflowed, filled: make(chan struct{}, 1), written: make(chan struct{}, 1)}
}

func (o *outbox) put(message jute.Fields) {
	if full := o.add(message); full {
		o.overflowed()
		o.hangUp()
	}
}

// add returns true for the first message that does not fit. It drops that message and all later ones.
func (o *outbox) add(message jute.Fields) (full bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case o.abandoned:
	case len(o.frames)+len(o.held)+len(message) > maxHeld:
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

// abandon ends the connection. Nothing is sent that is put later: an event may be missing before it.
func (o *outbox) abandon() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.abandoned = true
	o.hangUp()
}

// flush waits until all that was put before, and is not held, is written.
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
		nc.Close() // ends a write, and the reader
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
