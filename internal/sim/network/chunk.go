package network

import (
	"sync"
	"time"
)

// Bytes in flight are stored in pooled chunks of two sizes, because the page faults of freshly allocated memory
// would cost more than everything else that a connection does.
const (
	smallChunk = 2 << 10
	largeChunk = 64 << 10
)

var (
	smallChunks = sync.Pool{New: func() any { return new([smallChunk]byte) }}
	largeChunks = sync.Pool{New: func() any { return new([largeChunk]byte) }}
)

// A chunk is a run of bytes in flight, or the end of the stream. Bytes that are neither
// delayed nor held may share a chunk with those before them.
type chunk struct {
	buf  []byte // of one of the two sizes; nil for the end of the stream
	r, w int    // buf[r:w] is still to be read
	end  error  // io.EOF or ECONNRESET; nothing follows

	hold
	transit *transit // the delay from the link's bandwidth and latency; nil if the chunk arrives at once
}

// A hold says for how long an interceptor keeps a message back.
type hold struct {
	notBefore time.Time
	until     <-chan struct{} // closed when the message may go on; nil: no condition
}

func (h hold) isZero() bool { return h.until == nil && h.notBefore.IsZero() }

func newChunk(want int) chunk {
	if want <= smallChunk {
		return chunk{buf: smallChunks.Get().(*[smallChunk]byte)[:]}
	}
	return chunk{buf: largeChunks.Get().(*[largeChunk]byte)[:]}
}

// recycle gives the memory back to its pool. The chunk may not be used afterwards.
func (c *chunk) recycle() {
	switch len(c.buf) {
	case smallChunk:
		smallChunks.Put((*[smallChunk]byte)(c.buf))
	case largeChunk:
		largeChunks.Put((*[largeChunk]byte)(c.buf))
	}
	c.buf = nil
}

// arrivalTime returns the time from which the chunk may be read, unless an interceptor still holds it.
func (c *chunk) arrivalTime() time.Time {
	at := c.notBefore
	if c.transit != nil && c.transit.arrivalTime().After(at) {
		at = c.transit.arrivalTime()
	}
	return at
}

// released reports whether no interceptor holds the chunk back.
func (c *chunk) released() bool {
	if c.until == nil {
		return true
	}
	select {
	case <-c.until:
		c.until = nil
		return true
	default:
		return false
	}
}

// arrived reports whether the chunk has reached the reader's end.
func (c *chunk) arrived() bool {
	at := c.arrivalTime()
	return c.released() && (at.IsZero() || !time.Now().Before(at))
}
