package segment

import (
	"cmp"
	"encoding/binary"

	"github.com/brokersim/brokersim/internal/base/guard"
)

// AbortedTransaction is a transaction that was aborted. The segment with its marker lists it.
type AbortedTransaction struct {
	ProducerID  int64
	FirstOffset int64 // offset of its first batch, which may be in an earlier segment, or deleted
	Marker      int64 // offset of its marker
	Decided     int64 // with that marker, every transaction that begins below this offset had ended
}

const abortedEntrySize = 34

var abortedFormat = format[AbortedTransaction]{
	suffix: ".txnindex",
	size:   abortedEntrySize,
	encode: func(b []byte, a AbortedTransaction) []byte {
		b = append(b, 0, 0) // the version
		for _, field := range [...]int64{a.ProducerID, a.FirstOffset, a.Marker, a.Decided} {
			b = binary.BigEndian.AppendUint64(b, uint64(field))
		}
		return b
	},
	decode: func(b []byte) AbortedTransaction {
		field := func(i int) int64 { return int64(binary.BigEndian.Uint64(b[2+8*i:])) }
		return AbortedTransaction{field(0), field(1), field(2), field(3)}
	},
	canFollow: func(before, a AbortedTransaction) bool { return a.Marker > before.Marker && a.FirstOffset < a.Marker },
}

// An abortedIndex lists the aborted transactions whose markers are in a segment, sorted by marker offset.
// It has no file until it has an entry.
type abortedIndex struct{ entries[AbortedTransaction] }

func compareMarker(a AbortedTransaction, offset int64) int { return cmp.Compare(a.Marker, offset) }

// from returns the entries whose markers lie at or above offset.
func (x *abortedIndex) from(offset int64) []AbortedTransaction {
	list := x.load()
	return list[countUpTo(list, offset-1, compareMarker):]
}

// truncate forgets the entries whose markers lie at or above end.
func (x *abortedIndex) truncate(end int64) { x.keepFirst(countUpTo(x.load(), end-1, compareMarker)) }

// sync makes the file durable. It does not create a file for an empty index.
func (x *abortedIndex) sync() error {
	if err := x.flush(); err != nil || x.file == nil {
		return err
	}
	return x.file.Sync()
}

// NoteAborted lists a transaction whose marker is the newest in the segment.
func (s *Segment) NoteAborted(a AbortedTransaction) { s.aborted.add(a) }

// AbortedBy returns the transaction that the marker at an offset has aborted, if the segment lists one.
func (s *Segment) AbortedBy(marker int64) (a AbortedTransaction, ok bool) {
	if list := s.aborted.from(marker); len(list) > 0 && list[0].Marker == marker {
		return list[0], true
	}
	return a, false
}

// AbortedWithin returns the aborted transactions that overlap with the offsets from `from` up to end, in
// the order of their markers. segments must reach to the log's end.
func AbortedWithin(segments []*Segment, from, end int64) (found []AbortedTransaction) {
	for _, s := range From(segments, from) {
		if s.Base >= end && !guard.AbortedInLaterSegments.Holds() {
			break
		}
		for _, a := range s.aborted.from(from) {
			if a.FirstOffset < end {
				found = append(found, a)
			}
			if a.Decided >= end {
				return found
			}
		}
	}
	return found
}

// LoadAborted opens the .txnindex file and loads the entries that the checksum known covers: those of the markers
// below the recovery point. Later entries are not trusted, and the next flush replaces them. ok is false if
// the beginning of the file does not match known.
func (u Unchecked) LoadAborted(known IndexChecksum, recoveryPoint int64) (ok bool, err error) {
	x := &u.aborted
	if known.Entries > 0 {
		return x.read(known)
	}
	length, err := x.open()
	x.stale = length > 0
	if err != nil || length < abortedEntrySize {
		return true, err
	}
	// The snapshot lists no entries, but the file may have valid ones below the recovery point: Kafka may have
	// written the file, and a version of this package without transactions may have written the snapshot.
	b := make([]byte, abortedEntrySize)
	if n, err := x.file.ReadAt(b, 0); n < len(b) {
		return false, err
	}
	first := x.decode(b)
	return !x.canFollow(x.before, first) || first.Marker < u.Base || first.Marker >= recoveryPoint, nil
}
