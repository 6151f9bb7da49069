package vfs

import "github.com/brokersim/brokersim/internal/base/slab"

// An extent is a contiguous range of a file's bytes. The bytes are either owned by the file, or shared with other
// users of a slab. Shared bytes must not be modified.
type extent struct {
	at     int64     // where it begins in the file
	mem    []byte    // own bytes; what lies between its length and its capacity is undefined
	shared slab.Span // empty if the bytes are the file's own
}

func (p *extent) isShared() bool { return p.shared.Shared() }

// bytes returns the extent's bytes. They may be written to if the extent is not shared.
func (p *extent) bytes() []byte {
	if p.isShared() {
		return p.shared.Bytes()
	}
	return p.mem
}

// cut returns the bytes [from, to) of p as a new extent.
func (p *extent) cut(from, to int) extent {
	if p.isShared() {
		return extent{at: p.at + int64(from), shared: p.shared.Cut(from, to)}
	}
	return extent{at: p.at + int64(from), mem: p.mem[from:to]}
}

// extend appends as much of b as fits to an owned extent, and returns the number of bytes that it appended. If the
// extent is smaller than a chunk, it first gets more memory.
func (p *extent) extend(pool *chunkPool, b []byte) int {
	used := len(p.mem)
	if room := used + len(b); room > cap(p.mem) && cap(p.mem) < chunkSize {
		p.mem = pool.copyWithCapacity(p.mem, room)
	}
	n := min(len(b), cap(p.mem)-used)
	p.mem = append(p.mem, b[:n]...)
	return n
}

// appendOwned implements copy on write. It appends to extents what replaces p before the file's range [from, to) is
// written. An owned extent is unchanged. A shared extent is divided into chunks, counted from its beginning. The
// chunks that overlap [from, to) are copied, and the bytes on both sides stay shared.
func (p *extent) appendOwned(extents []extent, pool *chunkPool, from, to int64) []extent {
	if !p.isShared() {
		return append(extents, *p)
	}
	length := int64(p.shared.Len())
	first := max(0, from-p.at) / chunkSize * chunkSize
	end := min(length, (to-p.at+chunkSize-1)/chunkSize*chunkSize)
	if first > 0 {
		extents = append(extents, p.cut(0, int(first)))
	}
	for at := first; at < end; at += chunkSize {
		part := p.shared.Cut(int(at), int(min(at+chunkSize, end)))
		extents = append(extents, extent{at: p.at + at, mem: pool.tightCopy(part.Bytes())})
	}
	if end < length {
		extents = append(extents, p.cut(int(end), int(length)))
	}
	return extents
}
