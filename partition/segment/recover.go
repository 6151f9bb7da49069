package segment

import (
	"math"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition/record"
)

// Unchecked is a segment that recovery has opened but not checked yet. It has the methods that only recovery uses.
type Unchecked struct{ *Segment }

// Open opens the .log file and the header checksums of an existing segment. Recovery loads its indexes or
// rebuilds them. gaps says that offsets may be missing.
func Open(disk vfs.FS, dir string, base int64, gaps bool) (Unchecked, error) {
	s := newSegment(location{disk, dir, base, ""})
	size, err := s.open()
	if err != nil {
		s.Close()
		return Unchecked{}, err
	}
	s.checksums.syncFirst.Store(gaps)                                         // it is not known how much of the checksum file was synced
	s.size.Store(HeaderChecksum{position: uint32(min(size, math.MaxUint32))}) // recovery sets the sum once it has read the batches
	return Unchecked{s}, nil
}

// open opens the .log file and the header checksums, and returns the size of the .log file.
func (s *Segment) open() (size int64, err error) {
	if s.File, err = s.disk.Open(s.name(BatchesSuffix)); err != nil {
		return 0, err
	}
	if size, err = s.File.Size(); err != nil {
		return 0, err
	}
	return size, s.checksums.read(size)
}

// Compare cheaply checks that the segment still begins with what a checkpoint describes. It checks the header
// checksums, the indexes, the first batch, and the batches from the last index entry on. next is the offset after
// those, or NoOffset if an index or the header checksums are lost, so that all batches have to be read.
// same is false if the segment has changed. mayBeAt reports whether a header is plausible for a batch at an
// offset, with room bytes left.
func (u Unchecked) Compare(known Checkpoint, in *Reader, mayBeAt func(h record.Batch, room, offset int64) bool) (next int64, same bool, err error) {
	nearest, later := u.checksums.floor(known.Size)
	checksumMatches := nearest == known.End()
	if !checksumMatches && (nearest.Position() == known.Size || len(later) > 0) {
		return 0, false, nil
	}
	indexed, err := u.index.read(known.Index)
	if indexed && err == nil {
		indexed, err = u.times.read(known.Times)
	}
	if err != nil || !indexed || !checksumMatches {
		return NoOffset, true, err
	}
	if next, same, err = u.endsMatch(known, in, mayBeAt); same {
		u.times.newest.Store(known.Newest)
		u.times.newestAt = known.NewestAt
		u.sealed = &known
		u.checksums.sum = known.Headers
	}
	return next, same, err
}

// endsMatch checks the first batch, and the batches from the last index entry on, against the checkpoint.
func (u Unchecked) endsMatch(known Checkpoint, in *Reader, mayBeAt func(h record.Batch, room, offset int64) bool) (next int64, ok bool, err error) {
	in.Begin(u.Segment)
	first, err := in.Window(0, record.HeaderSize, min(record.HeaderSize, known.Size))
	if err != nil || !mayBeAt(record.Batch(first), known.Size, u.Base) {
		return 0, false, err
	}
	u.age.first = record.Batch(first).MaxTimestamp()
	at, next := int64(0), u.Base
	if list := u.index.load(); len(list) > 0 {
		e := list[len(list)-1]
		at, next = int64(e.position), NoOffset
	}
	u.index.bytesSinceEntry = int(known.Size - at)
	in.Begin(u.Segment)
	for at < known.Size {
		head, err := in.Window(at, record.HeaderSize, known.Size)
		if err != nil || !mayBeAt(record.Batch(head), known.Size-at, next) {
			return 0, false, err
		}
		h := record.Batch(head)
		size, end := h.Size(), h.NextOffset()
		if next == NoOffset && !u.index.lastEntryIs(end-1-u.Base) {
			return 0, false, nil
		}
		if ok, err := in.ChecksumFits(at, size, known.Size); !ok || err != nil {
			return 0, false, err
		}
		at, next = at+size, end
	}
	return next, at == known.Size, nil
}

// Forget empties the indexes of a segment that is about to be read whole.
func (u Unchecked) Forget() {
	u.index.truncate(0)
	u.times.keepFirst(0)
	u.index.stale, u.times.stale = true, true
}

// SetEnd sets the end of the segment to position. Note must have been called for all batches before it.
func (u Unchecked) SetEnd(position int64) { u.size.Store(u.HeaderChecksumAt(position)) }

// CutRest durably truncates the file to the segment's end, so that the removed bytes cannot reappear between
// records that are appended later.
func (u Unchecked) CutRest() error {
	if err := u.File.Truncate(u.Size()); err != nil {
		return err
	}
	if err := u.File.Sync(); err != nil {
		return err
	}
	return u.CutHeaderChecksums(u.End())
}

// CompleteHeaderChecksums writes header checksums for the whole segment, if the file lacks any that are needed.
func (u Unchecked) CompleteHeaderChecksums() error {
	if u.checksums.covered && !u.checksums.incomplete {
		return nil
	}
	u.checksums.addEntry(u.Size())
	return u.checksums.save()
}

// CutHeaderChecksums durably removes the header checksums of truncated batches. This has to happen
// after the batches are durably gone, and before anything is written in their place.
func (u Unchecked) CutHeaderChecksums(end HeaderChecksum) error {
	if !u.checksums.cut(end) || !u.checksums.covered {
		return nil
	}
	return u.checksums.save()
}
