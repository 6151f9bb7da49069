package vfs

import (
	"slices"
	"sort"

	"github.com/brokersim/brokersim/internal/base/slab"
)

// minShared is the minimum size of a span that a file shares instead of copying it. For a smaller span, a copy costs
// less than one more extent, which would also keep the slab in memory.
const minShared = 512

// content holds the bytes of a file as contiguous, non-empty extents. Each is owned by the file or shared with a slab.
//
//	├ own ┤├─── shared ───┤├─────── shared ───────┤├ own, with room ┄┄┤
//	0                                                            size
//
// While the last extent is owned by the file, it grows up to the size of a chunk.
// The owner of the content does the locking.
type content struct {
	extents []extent
	size    int64
}

// find returns the index of the extent that has the byte at off, which must be below size.
func (c *content) find(off int64) int {
	last := len(c.extents) - 1
	if c.extents[last].at <= off {
		return last
	}
	return sort.Search(last, func(i int) bool { return c.extents[i].at > off }) - 1
}

func (c *content) readAt(p []byte, off int64) int {
	if off >= c.size {
		return 0
	}
	p = p[:min(int64(len(p)), c.size-off)]
	n := 0
	for i := c.find(off); n < len(p); i++ {
		extent := &c.extents[i]
		n += copy(p[n:], extent.bytes()[off+int64(n)-extent.at:])
	}
	return n
}

// writeAt writes a copy of p at off. If off is beyond the end, zeros fill the gap.
func (c *content) writeAt(pool *chunkPool, p []byte, off int64) {
	c.grow(pool, off)
	n := min(int64(len(p)), c.size-off)
	c.overwrite(pool, p[:n], off)
	c.append(pool, p[n:])
}

// shareAt is like writeAt, but shares s instead of copying it if s may be kept, goes at the end, and is large enough.
func (c *content) shareAt(pool *chunkPool, s slab.Span, off int64) {
	c.grow(pool, off)
	if !s.Permanent() || off < c.size || !c.share(s) {
		c.writeAt(pool, s.Bytes(), off)
	}
}

// share appends s without a copy. If s is too small it does nothing and returns false.
func (c *content) share(s slab.Span) bool {
	if last := c.last(); last != nil {
		if joined, ok := last.shared.Join(s); ok {
			last.shared = joined
			c.size += int64(s.Len())
			return true
		}
	}
	if s.Len() < minShared {
		return false
	}
	c.extents = append(c.extents, extent{at: c.size, shared: s})
	c.size += int64(s.Len())
	return true
}

// overwrite writes p over existing bytes.
func (c *content) overwrite(pool *chunkPool, p []byte, off int64) {
	if len(p) == 0 {
		return
	}
	c.makeOwned(pool, off, off+int64(len(p)))
	n := 0
	for i := c.find(off); n < len(p); i++ {
		extent := &c.extents[i]
		n += copy(extent.bytes()[off+int64(n)-extent.at:], p[n:])
	}
}

// makeOwned replaces the shared bytes in the range [from, to) with copies, so that they may be written to.
// The range must exist and not be empty.
func (c *content) makeOwned(pool *chunkPool, from, to int64) {
	i, end := c.find(from), c.find(to-1)+1
	if !slices.ContainsFunc(c.extents[i:end], func(p extent) bool { return p.isShared() }) {
		return
	}
	var owned []extent
	for at := i; at < end; at++ {
		owned = c.extents[at].appendOwned(owned, pool, from, to)
	}
	c.extents = slices.Replace(c.extents, i, end, owned...)
}

// append writes a copy of p at the end: first into the room that the last extent
// has, then into chunks.
func (c *content) append(pool *chunkPool, p []byte) {
	if last := c.last(); last != nil && !last.isShared() {
		n := last.extend(pool, p)
		c.size += int64(n)
		p = p[n:]
	}
	for len(p) > 0 {
		b := p[:min(len(p), chunkSize)]
		next := extent{at: c.size}
		if last := c.last(); last == nil || last.isShared() {
			next.mem = pool.copyWithCapacity(b, len(b))
		} else {
			next.mem = pool.chunkWithPrefix(b)[:len(b)]
		}
		c.extents = append(c.extents, next)
		c.size += int64(len(b))
		p = p[len(b):]
	}
}

// last returns the last extent, or nil if there is none.
func (c *content) last() *extent {
	if len(c.extents) == 0 {
		return nil
	}
	return &c.extents[len(c.extents)-1]
}

// grow extends the file with zeros to at least size bytes.
func (c *content) grow(pool *chunkPool, size int64) {
	for c.size < size {
		c.append(pool, zeros[:min(chunkSize, size-c.size)])
	}
}

// zero writes zeros over the existing range [from, to).
func (c *content) zero(pool *chunkPool, from, to int64) {
	for ; from < to; from += chunkSize {
		c.overwrite(pool, zeros[:min(chunkSize, to-from)], from)
	}
}

// truncate makes the file size bytes long: it cuts the file, or extends it with zeros.
func (c *content) truncate(pool *chunkPool, size int64) {
	if size >= c.size {
		c.grow(pool, size)
		return
	}
	keep := sort.Search(len(c.extents), func(i int) bool { return c.extents[i].at >= size })
	for _, p := range c.extents[keep:] {
		pool.put(p.mem)
	}
	clear(c.extents[keep:])
	c.extents, c.size = c.extents[:keep], size
	if last := c.last(); last != nil {
		*last = last.cut(0, int(size-last.at))
	}
}
