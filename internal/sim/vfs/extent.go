package vfs

import "github.com/brokersim/brokersim/internal/base/slab"

// An extent is a contiguous range of a file's bytes. The bytes are either owned by the file, or shared with other
// users of a slab. Shared bytes must not be modified.
type extent struct {
	at     int64     // where it begins in the file
	mem    []byte    // own bytes; what lies between its length and its capacity is undefined
	shared slab.Span // empty if the bytes are the file's own
}

func (e *extent) isShared() bool { return e.shared.Shared() }

// bytes returns the extent's bytes. They may be written to if the extent is not shared.
func (e *extent) bytes() []byte {
	if e.isShared() {
		return e.shared.Bytes()
	}
	return e.mem
}

// cut returns the bytes [from, to) of e as a new extent.
func (e *extent) cut(from, to int) extent {
	if e.isShared() {
		return extent{at: e.at + int64(from), shared: e.shared.Cut(from, to)}
	}
	return extent{at: e.at + int64(from), mem: e.mem[from:to]}
}

// extend appends as much of b as fits to an owned extent, and returns the number of bytes that it appended. If the
// extent is smaller than a chunk, it first gets more memory.
func (e *extent) extend(pool *chunkPool, b []byte) int {
	used := len(e.mem)
	if room := used + len(b); room > cap(e.mem) && cap(e.mem) < chunkSize {
		e.mem = pool.copyWithCapacity(e.mem, room)
	}
	n := min(len(b), cap(e.mem)-used)
	e.mem = append(e.mem, b[:n]...)
	return n
}

// appendOwned implements copy on write. It appends to extents what replaces e before the file's range [from, to) is
// written. An owned extent is unchanged. A shared extent is divided into chunks, counted from its beginning. The
// chunks that overlap [from, to) are copied, and the bytes on both sides stay shared.
func (e *extent) appendOwned(extents []extent, pool *chunkPool, from, to int64) []extent {
	if !e.isShared() {
		return append(extents, *e)
	}
	length := int64(e.shared.Len())
	first := max(0, from-e.at) / chunkSize * chunkSize
	end := min(length, (to-e.at+chunkSize-1)/chunkSize*chunkSize)
	if first > 0 {
		extents = append(extents, e.cut(0, int(first)))
	}
	for at := first; at < end; at += chunkSize {
		part := e.shared.Cut(int(at), int(min(at+chunkSize, end)))
		extents = append(extents, extent{at: e.at + at, mem: pool.tightCopy(part.Bytes())})
	}
	if end < length {
		extents = append(extents, e.cut(int(end), int(length)))
	}
	return extents
}
