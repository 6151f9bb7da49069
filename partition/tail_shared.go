package partition

import (
	"sync"

	"github.com/brokersim/brokersim/internal/base/slab"
	"github.com/brokersim/brokersim/partition/record"
)

// minSharedBatchBytes is the size of the smallest batch that goes into a block shared with the disk, if the
// disk can share memory.
const minSharedBatchBytes = 1 << 10

// tailSharedBytes is how many bytes of shared blocks stay in a tail. They take no extra memory,
// since the disk holds them too, and a fetch that finds them in the tail need not copy and check
// them.
const tailSharedBytes = 8 << 20

// addShared is like add, but puts the batch into memory that the disk will keep, so it is not copied again.
func (t *tail) addShared(batch record.Batch, upTo, newest endPosition) {
	if t.sharedSize >= tailSharedBytes { // evict many blocks at once, since each eviction shifts the remaining ones
		t.evictWhile(func(b *block) bool {
			return b.last.number <= newest.number && t.enoughWithoutLocked(b, tailTargetBytes, tailSharedBytes*3/4)
		})
	}
	b, at := t.copyToSharedBlock(batch)
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(b.ends) == 0 {
		t.blocks = append(t.blocks, b)
	}
	b.buf = b.buf[:at]
	b.ends = append(b.ends, batchEnd{upTo.next, at})
	b.last = upTo
	t.sharedSize += len(batch)
}

// On a busy log, batches smaller than minOwnSlabBytes are packed into a slab of up to maxPackedSlabBytes,
// because allocating memory for each costs as much as copying it. A new slab is no larger than the tail's current
// shared size; otherwise ten thousand logs with two small batches each would hold 640 MiB.
const (
	minOwnSlabBytes    = 32 << 10
	maxPackedSlabBytes = 64 << 10
)

// copyToSharedBlock copies the batch into a shared block, and returns the block and where the batch ends in it.
// Readers cannot see these bytes yet.
func (t *tail) copyToSharedBlock(batch record.Batch) (b *block, at int) {
	busy := false
	if n := len(t.blocks); n > 0 && t.blocks[n-1].shared {
		b, busy = t.blocks[n-1], true
	}
	if busy && cap(b.buf)-len(b.buf) >= len(batch) {
		return b, len(b.buf) + copy(b.buf[len(b.buf):cap(b.buf)], batch)
	}
	b = sharedBlockPool.Get().(*block)
	b.base = batch.BaseOffset()
	room := min(t.sharedSize, maxPackedSlabBytes)
	if !busy || len(batch) >= minOwnSlabBytes || room < min(3*len(batch), maxPackedSlabBytes) {
		b.shared, b.slab = true, slab.CopyOf(batch)
		b.buf = b.slab.Memory()[:0]
		return b, len(batch)
	}
	b.shared, b.slab = true, slab.New(room)
	b.buf = b.slab.Memory()[:0]
	return b, copy(b.slab.Memory(), batch)
}

// sharedBlockPool pools block structs that have no slab.
var sharedBlockPool = sync.Pool{New: func() any { return new(block) }}
