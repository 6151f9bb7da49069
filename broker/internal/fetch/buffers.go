package fetch

import (
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/slab"
	"github.com/brokersim/brokersim/replication"
)

// recordBuffers is a pool of the buffers that fetched records are copied into, if they have to be copied. Buffers are
// reused because touching fresh memory costs more than the copy.
type recordBuffers struct{ pool sync.Pool }

// A recordBuffer is used by one fetch request at a time, and holds its response.
type recordBuffer struct {
	bytes   []byte        // the records that were copied
	spans   []slab.Span   // all records that were read; each span points into bytes or into shared memory
	records [][]slab.Span // the spans of each partition of the response

	response   kmsg.FetchResponse
	partitions []kmsg.FetchResponseTopicPartition // backing array for the partitions of response
	release    func()                             // returns the buffer to its pool
}

// maxPooledBuffer is the size above which a buffer is left to the garbage collector instead of being pooled.
const maxPooledBuffer = 8 << 20

func (r *recordBuffers) get() *recordBuffer {
	if b, ok := r.pool.Get().(*recordBuffer); ok {
		return b
	}
	b := &recordBuffer{spans: []slab.Span{}}
	b.release = func() { r.put(b) }
	return b
}

func (r *recordBuffers) put(b *recordBuffer) {
	if b != nil && cap(b.bytes) <= maxPooledBuffer {
		b.empty()
		r.pool.Put(b)
	}
}

// reset releases the records that were read and empties the buffer, so that they can be read again.
func (b *recordBuffer) reset() {
	for _, s := range b.spans {
		s.GiveBack()
	}
	b.empty()
}

// empty empties the buffer. It also clears the references to borrowed memory, so that the buffer does not keep that
// memory alive.
func (b *recordBuffer) empty() {
	clear(b.spans)
	clear(b.records)
	b.bytes, b.spans, b.records = b.bytes[:0], b.spans[:0], b.records[:0]
}

// roomFor returns a reused slice for n partitions of a response.
func (b *recordBuffer) roomFor(n int) []kmsg.FetchResponseTopicPartition {
	b.partitions = slices.Grow(b.partitions[:0], n)
	return b.partitions[:n]
}

// add records the result of a read that appended to b.bytes or b.spans, and returns the records of that read.
func (b *recordBuffer) add(res replication.ReadResult) []slab.Span {
	before, copied := len(b.spans), len(b.bytes)
	switch {
	case res.Lent != nil:
		b.spans = res.Lent
	case len(res.Records) > copied:
		b.spans = append(b.spans, slab.Borrow(res.Records[copied:]))
		b.bytes = res.Records
	}
	return b.spans[before:len(b.spans):len(b.spans)]
}
