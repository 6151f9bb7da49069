package broker

import (
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/slab"
	"github.com/brokersim/brokersim/replication"
)

// recordBuffers lends the memory that fetched records are copied into, if they have to be copied.
// The memory is used again, since touching fresh memory costs more than the copy.
type recordBuffers struct{ pool sync.Pool }

// A recordBuffer is lent to one request, and holds its answer.
type recordBuffer struct {
	bytes   []byte        // the records that were copied
	spans   []slab.Span   // all records that were read, in bytes or in shared memory
	records [][]slab.Span // those of each partition of the answer

	response   kmsg.FetchResponse
	partitions []kmsg.FetchResponseTopicPartition // room for those of the response
	release    func()                             // puts the buffer back
}

// keepBuffer is the size above which a buffer is left to the garbage collector.
const keepBuffer = 8 << 20

func (p *recordBuffers) get() *recordBuffer {
	if b, ok := p.pool.Get().(*recordBuffer); ok {
		return b
	}
	b := &recordBuffer{spans: []slab.Span{}}
	b.release = func() { p.put(b) }
	return b
}

func (p *recordBuffers) put(b *recordBuffer) {
	if b != nil && cap(b.bytes) <= keepBuffer {
		b.empty()
		p.pool.Put(b)
	}
}

// startOver gives back what was read, since it is to be read again.
func (b *recordBuffer) startOver() {
	for _, s := range b.spans {
		s.GiveBack()
	}
	b.empty()
}

// empty also lets go of lent memory, which must not be kept alive from here.
func (b *recordBuffer) empty() {
	clear(b.spans)
	clear(b.records)
	b.bytes, b.spans, b.records = b.bytes[:0], b.spans[:0], b.records[:0]
}

// roomFor returns room for so many partitions of an answer.
func (b *recordBuffer) roomFor(n int) []kmsg.FetchResponseTopicPartition {
	b.partitions = slices.Grow(b.partitions[:0], n)
	return b.partitions[:n]
}

// add takes over the result of a read, for which bytes and spans had room, and returns its records.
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
