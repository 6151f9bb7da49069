package vfs

import "github.com/brokersim/brokersim/internal/base/slab"

// A Sharer is a File that can reference immutable shared bytes instead of copying them. Files of a memory disk
// are Sharers, and so are their wrappers. This is one of the copies that package slab avoids.
type Sharer interface {
	File
	// SharesMemory reports whether ShareAt does more than WriteAt.
	SharesMemory() bool
	// ShareAt is like WriteAt, but may reference s instead of copying it, if s may be kept (slab.Span.Permanent).
	ShareAt(s slab.Span, off int64) (int, error)
}

// SharesMemory reports whether f can reference shared memory, so that writing spans to it saves a copy.
func SharesMemory(f File) bool {
	k, ok := f.(Sharer)
	return ok && k.SharesMemory()
}

// WriteSpanAt writes s at off. If f is a Sharer and s may be kept (slab.Span.Permanent), f may reference s without a copy.
func WriteSpanAt(f File, s slab.Span, off int64) (int, error) {
	if k, ok := f.(Sharer); ok && s.Permanent() {
		return k.ShareAt(s, off)
	}
	return f.WriteAt(s.Bytes(), off)
}
