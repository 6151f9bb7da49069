package partition

import (
	"slices"
	"sync"

	"github.com/brokersim/brokersim/internal/slab"
	"github.com/brokersim/brokersim/partition/record"
)

// A tail holds the newest bytes of a log in memory, as its leader appended them. What is staged
// lies there until it is written, and reads near the log's end are served from there. The bytes
// were checked when they were appended, so they are lent or copied, and not checked again. A tail is
// either empty or reaches to the log's end, within the active segment: every change of the log
// other than staging drops it, and reads then go to the files.
//
// Its blocks are borrowed from pools, since the first touch of fresh memory costs more than
// everything else that an append does. A log that rests gives them back, and a block is used again
// when the last reader that it was lent to has given it back, too. On a memory disk, which touches
// fresh memory anyway, batches of some size lie in slabs that last: the disk keeps these without a
// copy (tail_kept.go).
type tail struct {
	mu     sync.Mutex // no other mutex is locked under it; appends hold logEnd.mu too
	blocks []*block   // oldest first, each where the one before it ends
	size   int        // total capacity of the pooled blocks
	kept   int        // total size of the others, which the disk keeps

	readers int // how often each block has been lent lately
}

// keptTail is about how many bytes of a busy log stay in its tail: as far as followers and
// consumers that keep up are behind.
const keptTail = 512 << 10

// keptAwaited is how many stay for a reader that has yet to come. A follower is often behind by all that a
// producer has under way, and would have to get that from the file.
const keptAwaited = 8 << 20

// spareLocked decides whether a busy tail does without b, its oldest block. Nobody tells a tail who reads it: it
// expects as many readers as the blocks before had, and gives up on one that has fallen too far behind.
func (t *tail) spareLocked(b *block, keep int) bool {
	if keep > 0 && b.readers < t.readers {
		keep = keptAwaited
	}
	if !t.overLocked(b, keep, keptLent) {
		return false
	}
	t.readers = b.readers
	return true
}

// overLocked reports whether the tail has enough without b, its oldest block: at least pooled
// bytes in pooled blocks, or kept bytes in the others.
func (t *tail) overLocked(b *block, pooled, kept int) bool {
	if b.kept {
		return t.size > 0 && t.size >= pooled || t.kept-len(b.buf) >= kept
	}
	return t.size-cap(b.buf) >= pooled || t.kept > 0 && t.kept >= kept
}

// add appends a batch, which has its offset, to the tail; upTo is the log's end after it. The
// oldest blocks may be given up for it if everything in them is written, as far as newest. The
// caller holds logEnd.mu.
func (t *tail) add(batch record.Batch, upTo, newest written, of *Tails) {
	b := t.room(len(batch), newest, of)
	if len(b.buf) == 0 {
		b.base = batch.BaseOffset()
	}
	at := len(b.buf) + copy(b.buf[len(b.buf):cap(b.buf)], batch) // no reader looks there yet
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(b.buf) == 0 {
		t.blocks = append(t.blocks, b)
		t.size += cap(b.buf)
	}
	if b.kept { // a slab had room after larger batches
		t.kept += len(batch)
	}
	b.buf = b.buf[:at]
	b.ends = append(b.ends, end{upTo.next, at})
	b.last = upTo
}

// room returns the last block if it has room for a batch of that size, or else a new block that
// nobody sees yet. The caller holds logEnd.mu.
func (t *tail) room(size int, newest written, of *Tails) *block {
	if n := len(t.blocks); n > 0 && cap(t.blocks[n-1].buf)-len(t.blocks[n-1].buf) >= size {
		return t.blocks[n-1]
	}
	class, keep := 0, keptTail
	if of.full() {
		keep = 0
	} else if n := len(t.blocks); n > 0 {
		class = min(t.blocks[n-1].class+1, usualBlock)
	}
	t.giveUp(func(b *block) bool { return b.last.number <= newest.number && t.spareLocked(b, keep) })
	for class < len(blockSizes) && blockSizes[class] < size {
		class++
	}
	return takeBlock(of, class, size)
}

// drop empties the tail. Everything in it must be written.
func (t *tail) drop() { t.giveUp(func(*block) bool { return true }) }

// dropUpTo gives up the blocks that hold nothing newer than the append with this number.
func (t *tail) dropUpTo(number uint64) {
	t.giveUp(func(b *block) bool { return b.last.number <= number })
}

// giveUp drops the oldest blocks, one after the other, for as long as may allows it.
func (t *tail) giveUp(may func(*block) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	n := 0
	for ; n < len(t.blocks) && may(t.blocks[n]); n++ {
		b := t.blocks[n]
		if b.kept {
			t.kept -= len(b.buf)
		} else {
			t.size -= cap(b.buf)
		}
		b.letGo()
	}
	t.blocks = slices.Delete(t.blocks, 0, n)
}

// unwritten appends to spans the oldest bytes after w: those that lie in one pooled block, or in
// consecutive blocks that the disk keeps. It returns the log's end after them. There must be some,
// and the caller holds logEnd.mu.
func (t *tail) unwritten(spans []slab.Span, w written) ([]slab.Span, written) {
	i := len(t.blocks) - 1
	for i > 0 && t.blocks[i-1].last.number > w.number {
		i--
	}
	b := t.blocks[i]
	from := int(w.behind.Position() - (b.last.behind.Position() - int64(len(b.buf))))
	if !b.kept {
		return append(spans, slab.Borrow(b.buf[from:])), b.last
	}
	for _, next := range t.blocks[i:] {
		if !next.kept {
			break
		}
		b = next
		spans = append(spans, b.in.Span(from, len(b.buf)))
		from = 0
	}
	return spans, b.last
}

// read appends to buf what the tail has of r. ok is false if the tail lacks the beginning of r,
// which then has to be read from the files.
func (t *tail) read(buf []byte, r *reading) (out []byte, ok bool) {
	for {
		batches, found := t.next(r)
		if !found {
			return buf, ok
		}
		if ok = true; batches.Len() == 0 {
			return buf, true
		}
		buf = append(buf, batches.Bytes()...)
		batches.GiveBack()
	}
}

// next returns the next batches that belong to r, none if nothing more is to be returned. found is
// false if the tail begins above r.from.
func (t *tail) next(r *reading) (batches slab.Span, found bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	i := t.findLocked(r.from)
	if i < 0 {
		return slab.Span{}, false
	}
	return t.blocks[i].in.Span(t.blocks[i].take(r)), true
}

// findLocked returns the index of the last block that begins at or below offset; -1 if the whole
// tail lies above.
func (t *tail) findLocked(offset int64) int {
	i := len(t.blocks) - 1
	for i >= 0 && t.blocks[i].base > offset {
		i--
	}
	return i
}

// take advances r over the batches that the block has of it, which lie at [from, to) in the
// block.
func (b *block) take(r *reading) (from, to int) {
	first, _ := slices.BinarySearchFunc(b.ends, r.from+1, endsBelow)
	if first > 0 {
		from = b.ends[first-1].at
	}
	last := first
	for to = from; last < len(b.ends); last++ {
		e := b.ends[last]
		if e.next > r.limit || e.at-from > r.left && !r.must {
			break
		}
		to, r.must = e.at, false
	}
	if to > from {
		r.from, r.left = b.ends[last-1].next, r.left-(to-from)
	}
	return from, to
}

func endsBelow(e end, next int64) int {
	if e.next < next {
		return -1
	}
	return 1
}

// lentFrom is how many bytes a block must have of a reading for them to be lent. Fewer are copied:
// that costs less than to keep account of them.
const lentFrom = 1 << 10

// lend appends to spans what the tail has of r. ok is false if that is nothing, or too little.
func (t *tail) lend(spans []slab.Span, r *reading) (lent []slab.Span, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	i := t.findLocked(r.from)
	if i < 0 {
		return spans, false
	}
	for _, b := range t.blocks[i:] {
		from, to := b.take(r)
		if from == to {
			break
		}
		if !ok && !b.kept && to-from < lentFrom {
			return spans, false
		}
		spans, ok = append(spans, b.in.Span(from, to)), true
		if from == 0 {
			b.readers++
			t.readers = max(t.readers, b.readers)
		}
		if to < len(b.buf) {
			break // its next batch does not fit, though the first of the next block may
		}
	}
	return spans, true
}
