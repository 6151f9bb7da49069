package vfs

import "github.com/brokersim/brokersim/internal/slab"

// A piece is a contiguous range of a file's bytes. They are either the file's own, or they are
// shared with other users of a slab, and then must not be modified.
type piece struct {
	at     int64     // where it begins in the file
	mem    []byte    // own bytes; what lies between its length and its capacity is undefined
	shared slab.Span // empty if the bytes are the file's own
}

func (p *piece) isShared() bool { return p.shared.Shared() }

// bytes returns the piece's bytes. They may be written to if the piece is not shared.
func (p *piece) bytes() []byte {
	if p.isShared() {
		return p.shared.Bytes()
	}
	return p.mem
}

// cut returns the bytes [from, to) of a piece as a piece.
func (p *piece) cut(from, to int) piece {
	if p.isShared() {
		return piece{at: p.at + int64(from), shared: p.shared.Cut(from, to)}
	}
	return piece{at: p.at + int64(from), mem: p.mem[from:to]}
}

// extend appends as much of b as there is room for to an own piece, and returns
// how much that is. A piece that is smaller than a chunk first gets more memory.
func (p *piece) extend(pool *chunkPool, b []byte) int {
	used := len(p.mem)
	if room := used + len(b); room > cap(p.mem) && cap(p.mem) < chunkSize {
		p.mem = pool.copyWithCapacity(p.mem, room)
	}
	n := min(len(b), cap(p.mem)-used)
	p.mem = append(p.mem, b[:n]...)
	return n
}

// appendOwned appends to pieces the pieces that replace p before the file's range [from, to) is written
// (copy on write). An own piece stays as it is. Of a shared piece, the chunks that [from, to) touches,
// counted from the piece's beginning, are copied, and what is left on both sides stays shared.
func (p *piece) appendOwned(pieces []piece, pool *chunkPool, from, to int64) []piece {
	if !p.isShared() {
		return append(pieces, *p)
	}
	length := int64(p.shared.Len())
	first := max(0, from-p.at) / chunkSize * chunkSize
	end := min(length, (to-p.at+chunkSize-1)/chunkSize*chunkSize)
	if first > 0 {
		pieces = append(pieces, p.cut(0, int(first)))
	}
	for at := first; at < end; at += chunkSize {
		part := p.shared.Cut(int(at), int(min(at+chunkSize, end)))
		pieces = append(pieces, piece{at: p.at + at, mem: pool.copied(part.Bytes())})
	}
	if end < length {
		pieces = append(pieces, p.cut(int(end), int(length)))
	}
	return pieces
}
