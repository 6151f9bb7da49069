package slab

import (
	"strings"
	"unsafe"
)

// Uncleared returns n bytes of new memory whose content is undefined. It avoids make, which zeroes
// the memory, because zeroing costs as much as filling it (see BenchmarkAppend in bench). The only
// memory that Go allocates without zeroing is that of a strings.Builder, so Uncleared takes a Builder's
// buffer. Changing a string's bytes is normally forbidden, but is safe here because nothing else refers
// to this string.
func Uncleared(n int) []byte {
	if n == 0 {
		return nil
	}
	var b strings.Builder
	b.Grow(n)
	b.WriteByte(0) // an empty string need not point to the buffer
	return unsafe.Slice(unsafe.StringData(b.String()), n)
}
