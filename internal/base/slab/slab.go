// Package slab provides memory that is filled once and shared from then on.
//
// The bytes of a batch that a leader keeps in memory are also what an in-memory connection carries to
// its followers, and what all of their memory disks store. They can share one copy because it is
// immutable. Code that needs to change the bytes (to simulate bit rot, or to overwrite a file) makes a
// copy first. The garbage collector frees the memory, so owners need not be counted.
//
//	Slab  ├────────────── filled ──────────────┼──── not yet ────┤
//	Spans ├── a batch ──┼──── two batches ─────┤
//
// There are two kinds of slabs. One made by New or CopyOf is permanent: the holder of a span may keep it
// indefinitely, as a memory disk does. One made by NewReusable belongs to a pool. Its spans are passed
// from owner to owner, and the last owner calls GiveBack; then the memory is reused. An owner that
// cannot tell when it is done simply drops the span, and the garbage collector frees the slab.
//
// Sharing makes replication faster than a copy for each replica would. BenchmarkProduce in bench
// measures this for memory disks (on=memory/acks=all), and for real disks (on=disk), where the slabs
// are reused and the gain is smaller.
//
// Packages partition, internal/sim/vfs, internal/sim/network, wire and those above them pass spans to
// each other; none of them knows which others hold a span.
package slab

import (
	"bytes"
	"sync/atomic"
)

// A Slab is a buffer that its creator fills from the front. Any number of goroutines may
// read spans of the filled part, for as long as they like.
type Slab struct {
	mem  []byte
	free func()       // called when the slab is no longer in use; nil for a permanent slab
	held atomic.Int64 // reference count: the bytes in spans, plus 1 for the creator; only used if free is set
}

// New returns a slab that has room for this many bytes.
func New(room int) *Slab { return &Slab{mem: Uncleared(room)} }

// NewReusable returns a slab whose memory is reused. free is called as soon as the creator has called Retire
// and every byte of its spans has been given back. free may call Renew.
func NewReusable(room int, free func()) *Slab {
	s := &Slab{mem: make([]byte, room), free: free}
	s.Renew()
	return s
}

// Renew resets the reference count of a freed slab, so that it can be filled again.
func (s *Slab) Renew() { s.held.Store(1) }

// Retire releases the creator's reference to a reused slab. The creator must not make more spans of it.
func (s *Slab) Retire() { s.drop(1) }

func (s *Slab) drop(n int64) {
	switch left := s.held.Add(-n); {
	case left == 0:
		s.free()
	case left < 0:
		panic("slab: bytes were given back twice")
	}
}

// CopyOf returns a slab that is filled with a copy of b. Its memory is touched only once, since it is
// not cleared before.
func CopyOf(b []byte) *Slab { return &Slab{mem: bytes.Clone(b)[:len(b):len(b)]} }

// Memory returns all of the slab's memory, for its creator to fill. Bytes that are part of a Span
// must not be changed any more.
func (s *Slab) Memory() []byte { return s.mem }

// Span returns the bytes [from, to), which must be filled.
func (s *Slab) Span(from, to int) Span {
	if s.free != nil {
		s.held.Add(int64(to - from))
	}
	return Span{s.mem[from:to:to], s, from}
}

// A Span is a read-only range of bytes. A shared span refers to a slab, and stays valid until it is
// given back. A borrowed span (see Borrow) is valid only for as long as the owner of the bytes allows.
// The zero Span is empty.
type Span struct {
	bytes []byte
	slab  *Slab // nil: borrowed
	from  int
}

// Borrow returns b as a Span that is not shared.
func Borrow(b []byte) Span { return Span{bytes: b[:len(b):len(b)]} }

// Bytes returns the bytes, for reading only.
func (s Span) Bytes() []byte { return s.bytes }

// Len returns the number of bytes.
func (s Span) Len() int { return len(s.bytes) }

// Shared reports whether the bytes are in a slab, so that the span can be passed on without a copy.
func (s Span) Shared() bool { return s.slab != nil }

// Permanent reports whether the bytes are in a permanent slab, so that the caller may keep them indefinitely.
func (s Span) Permanent() bool { return s.slab != nil && s.slab.free == nil }

// GiveBack releases the span: the caller must no longer read it or any copy of it. If a span was split
// with Cut, each part is released separately. Only spans of reused slabs need this call, and even
// they may simply be dropped instead.
func (s Span) GiveBack() {
	if s.slab != nil && s.slab.free != nil && len(s.bytes) > 0 {
		s.slab.drop(int64(len(s.bytes)))
	}
}

// Cut returns the bytes [from, to) of s.
func (s Span) Cut(from, to int) Span { return Span{s.bytes[from:to:to], s.slab, s.from + from} }

// Join returns s and next as one span, if next directly follows s in the same slab.
func (s Span) Join(next Span) (joined Span, ok bool) {
	if s.slab == nil || s.slab != next.slab || s.from+s.Len() != next.from {
		return s, false
	}
	to := next.from + next.Len()
	return Span{s.slab.mem[s.from:to:to], s.slab, s.from}, true
}

// Size returns the number of bytes in all spans.
func Size(spans []Span) (n int) {
	for _, s := range spans {
		n += s.Len()
	}
	return n
}

// AppendTo appends a copy of the bytes in all spans to b.
func AppendTo(b []byte, spans []Span) []byte {
	for _, s := range spans {
		b = append(b, s.Bytes()...)
	}
	return b
}
