package partition

import (
	"sync"

	"github.com/brokersim/brokersim/internal/slab"
	"github.com/brokersim/brokersim/partition/record"
)

// keptBatch is the size in bytes from which on a batch lies in a slab that lasts, if the disk can
// keep it.
const keptBatch = 1 << 10

// keptLent is how many bytes of such batches stay in a tail. They take no memory of their own,
// since the disk has them too; but a fetch that finds them in the tail need not copy and check
// them.
const keptLent = 8 << 20

// keep is add for a batch that the disk keeps: after this, the batch is not copied again.
func (t *tail) keep(batch record.Batch, upTo, newest written) {
	if t.kept >= keptLent { // many at once, since each time the remaining blocks are moved up
		t.giveUp(func(b *block) bool { return b.last.number <= newest.number && t.overLocked(b, keptTail, keptLent*3/4) })
	}
	b, at := t.keptRoom(batch)
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(b.ends) == 0 {
		t.blocks = append(t.blocks, b)
	}
	b.buf = b.buf[:at]
	b.ends = append(b.ends, end{upTo.next, at})
	b.last = upTo
	t.kept += len(batch)
}

// On a busy log, batches smaller than ownSlab share a slab of up to sharedSlab bytes, one after
// the other: allocating memory for them costs as much as copying them. A slab is no larger than what the
// tail has already, or ten thousand logs with two small batches each would hold 640 MiB.
const (
	ownSlab    = 32 << 10
	sharedSlab = 64 << 10
)

// keptRoom copies the batch into a block, and returns the block and where the batch ends in it.
// No reader looks there yet.
func (t *tail) keptRoom(batch record.Batch) (b *block, at int) {
	busy := false
	if n := len(t.blocks); n > 0 && t.blocks[n-1].kept {
		b, busy = t.blocks[n-1], true
	}
	if busy && cap(b.buf)-len(b.buf) >= len(batch) {
		return b, len(b.buf) + copy(b.buf[len(b.buf):cap(b.buf)], batch)
	}
	b = keptBlocks.Get().(*block)
	b.base = batch.BaseOffset()
	room := min(t.kept, sharedSlab)
	if !busy || len(batch) >= ownSlab || room < min(3*len(batch), sharedSlab) {
		b.kept, b.in = true, slab.Of(batch)
		b.buf = b.in.Memory()[:0]
		return b, len(batch)
	}
	b.kept, b.in = true, slab.New(room)
	b.buf = b.in.Memory()[:0]
	return b, copy(b.in.Memory(), batch)
}

// keptBlocks pools blocks without memory.
var keptBlocks = sync.Pool{New: func() any { return new(block) }}
