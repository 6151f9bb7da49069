package segment

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
)

// indexEntrySize is the size of an entry in the file, in bytes.
const indexEntrySize = 8

// An indexEntry has the last offset of a batch, relative to the segment's base, and the position
// in the segment's file at which the batch begins.
type indexEntry struct{ offset, position int32 }

// An index finds batches of a segment by offset. It has one entry for about every
// index.interval.bytes.
type index struct {
	entries[indexEntry]
	bytesSinceEntry int // bytes appended since the last entry; for the writer only
}

// track is called for each batch appended at position. It adds an entry if more than interval
// bytes have been appended since the last one, and reports whether it did.
func (x *index) track(offset, position int64, size, interval int) (added bool) {
	if x.bytesSinceEntry > interval && offset <= math.MaxInt32 && position <= math.MaxInt32 {
		x.add(indexEntry{int32(offset), int32(position)})
		x.bytesSinceEntry, added = 0, true
	}
	x.bytesSinceEntry += size
	return added
}

// floor returns where to begin looking for the batch that holds offset.
func (x *index) floor(offset int64) (position int64) {
	list := x.load()
	if i := countUpTo(list, offset, compareOffset); i > 0 {
		return int64(list[i-1].position)
	}
	return 0
}

// ceiling returns the position of a batch that ends at or above offset, so that no batch after it
// ends below; ok is false if the index knows none.
func (x *index) ceiling(offset int64) (position int64, ok bool) {
	list := x.load()
	i, _ := slices.BinarySearchFunc(list, offset, compareOffset)
	if i == len(list) {
		return 0, false
	}
	return int64(list[i].position), true
}

func compareOffset(e indexEntry, offset int64) int { return cmp.Compare(int64(e.offset), offset) }

func comparePosition(e indexEntry, position int64) int {
	return cmp.Compare(int64(e.position), position)
}

// truncate forgets the entries at or after position. A flush must follow.
func (x *index) truncate(position int64) {
	keep, _ := slices.BinarySearchFunc(x.load(), position, comparePosition)
	x.keepFirst(keep)
	x.bytesSinceEntry = 0
}

// lastEntryIs reports whether the last entry is for a batch that ends at offset, which is relative to
// the segment's base.
func (x *index) lastEntryIs(offset int64) bool {
	list := x.load()
	return int64(list[len(list)-1].offset) == offset
}

var indexFormat = format[indexEntry]{
	suffix: ".index", size: indexEntrySize,
	encode: func(b []byte, e indexEntry) []byte {
		b = binary.BigEndian.AppendUint32(b, uint32(e.offset))
		return binary.BigEndian.AppendUint32(b, uint32(e.position))
	},
	decode: func(b []byte) indexEntry {
		return indexEntry{int32(binary.BigEndian.Uint32(b)), int32(binary.BigEndian.Uint32(b[4:]))}
	},
	canFollow: func(before, e indexEntry) bool { return e.offset > before.offset && e.position > before.position },
}
