package partition

import (
	"sync"
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/slab"
)

// A block is a stretch of a tail: whole batches, in one piece of memory.
type block struct {
	of    *Tails
	class int        // index into blockSizes; len(blockSizes) if it is larger than all
	buf   []byte     // the batches in it
	in    *slab.Slab // holds buf
	kept  bool       // the disk keeps the slab, too; otherwise it is used again
	ends  []end      // of its batches
	base  int64      // offset of the first batch
	last  written    // the log's end after its last batch; under logEnd.mu

	readers int // how often its first batch was lent; under tail.mu
}

// An end is where a batch of a block ends.
type end struct {
	next int64 // the offset after the batch
	at   int   // the position in the block after the batch
}

// blockSizes are the sizes of pooled blocks, in bytes. A tail begins with the smallest that will
// do and goes on with larger ones, since most of ten thousand partitions are quiet.
var blockSizes = [...]int{4 << 10, 32 << 10, 256 << 10, 1 << 20}

// usualBlock is the class that a busy tail grows to, unless its batches are larger.
const usualBlock = 2

var blockPools [len(blockSizes)]sync.Pool

func takeBlock(of *Tails, class, size int) *block {
	var b *block
	if class < len(blockSizes) {
		size = blockSizes[class]
		b, _ = blockPools[class].Get().(*block)
	}
	if b == nil {
		b = &block{class: class}
		b.in = slab.Reused(size, b.free)
		b.buf = b.in.Memory()[:0]
	}
	b.of = of
	of.lend(cap(b.buf))
	return b
}

// letGo says that the block is no longer in its tail. A pooled one returns to its pool when its last
// reader is done.
func (b *block) letGo() {
	if b.kept {
		*b = block{ends: b.ends[:0]}
		keptBlocks.Put(b)
		return
	}
	b.of.lend(-cap(b.buf))
	b.in.Retire()
}

// free returns the block to its pool. Nobody reads it any more.
func (b *block) free() {
	if b.class == len(blockSizes) {
		return
	}
	b.in.Renew()
	b.buf, b.ends, b.of, b.readers = b.buf[:0], b.ends[:0], nil, 0
	blockPools[b.class].Put(b)
}

// Tails bounds the memory that the tails of a broker's logs share. When it is used up, each log
// goes on with the smallest block that will do.
type Tails struct {
	limit int64
	used  atomic.Int64
}

// NewTails returns room for tails of about limit bytes together.
func NewTails(limit int64) *Tails { return &Tails{limit: limit} }

// Used returns how many bytes are lent at the moment.
func (t *Tails) Used() int64 { return t.used.Load() }

func (t *Tails) full() bool { return t != nil && t.used.Load() >= t.limit }

func (t *Tails) lend(n int) {
	if t != nil {
		t.used.Add(int64(n))
	}
}
