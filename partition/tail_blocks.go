package partition

import (
	"sync"
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/base/slab"
)

// A block is a part of a tail: whole batches, in contiguous memory.
type block struct {
	budget *TailBudget
	class  int         // index into blockSizes; len(blockSizes) if it is larger than all
	buf    []byte      // the batches in it
	slab   *slab.Slab  // holds buf
	shared bool        // the memory disk keeps the slab too; otherwise the block is pooled and reused
	ends   []batchEnd  // one for each batch
	base   int64       // offset of the first batch
	last   endPosition // the log's end after its last batch; under logEnd.mu

	readers int // how often its first batch was lent; under tail.mu
}

// A batchEnd is where a batch of a block ends.
type batchEnd struct {
	next int64 // the offset after the batch
	at   int   // the position in the block after the batch
}

// blockSizes are the sizes of pooled blocks, in bytes. A tail starts with the smallest sufficient size
// and grows from there, because in a cluster with many partitions most of them are idle.
var blockSizes = [...]int{4 << 10, 32 << 10, 256 << 10, 1 << 20}

// busyBlockClass is the size class that a busy tail grows to, unless its batches are larger.
const busyBlockClass = 2

var blockPools [len(blockSizes)]sync.Pool

func takeBlock(budget *TailBudget, class, size int) *block {
	var b *block
	if class < len(blockSizes) {
		size = blockSizes[class]
		b, _ = blockPools[class].Get().(*block)
	}
	if b == nil {
		b = &block{class: class}
		b.slab = slab.NewReusable(size, b.free)
		b.buf = b.slab.Memory()[:0]
	}
	b.budget = budget
	budget.addUsed(cap(b.buf))
	return b
}

// release is called when the block leaves its tail. A pooled block returns to its pool when its last
// reader is done.
func (b *block) release() {
	if b.shared {
		*b = block{ends: b.ends[:0]}
		sharedBlockPool.Put(b)
		return
	}
	b.budget.addUsed(-cap(b.buf))
	b.slab.Retire()
}

// free returns the block to its pool. The slab calls it when the block has no readers left.
func (b *block) free() {
	if b.class == len(blockSizes) {
		return
	}
	b.slab.Renew()
	b.buf, b.ends, b.budget, b.readers = b.buf[:0], b.ends[:0], nil, 0
	blockPools[b.class].Put(b)
}

// TailBudget is the memory budget that the tails of a broker's logs share. When it is used up, each log
// continues with the smallest block that fits its batch.
type TailBudget struct {
	limit int64
	used  atomic.Int64
}

// NewTailBudget returns a budget of about limit bytes for all tails together.
func NewTailBudget(limit int64) *TailBudget { return &TailBudget{limit: limit} }

// Used returns how many bytes of the budget are in use.
func (t *TailBudget) Used() int64 { return t.used.Load() }

func (t *TailBudget) full() bool { return t != nil && t.used.Load() >= t.limit }

func (t *TailBudget) addUsed(n int) {
	if t != nil {
		t.used.Add(int64(n))
	}
}
