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
func (s Unchecked) Compare(known Checkpoint, in *Reader, mayBeAt func(h record.Batch, room, offset int64) bool) (next int64, same bool, err error) {
	nearest, later := s.checksums.floor(known.Size)
	checksumMatches := nearest == known.End()
	if !checksumMatches && (nearest.Position() == known.Size || len(later) > 0) {
		return 0, false, nil
	}
	indexed, err := s.index.read(known.Index)
	if indexed && err == nil {
		indexed, err = s.times.read(known.Times)
	}
	if err != nil || !indexed || !checksumMatches {
		return NoOffset, true, err
	}
	if next, same, err = s.endsMatch(known, in, mayBeAt); same {
		s.times.newest.Store(known.Newest)
		s.times.newestAt = known.NewestAt
		s.sealed = &known
		s.checksums.sum = known.Headers
	}
	return next, same, err
}

// endsMatch checks the first batch, and the batches from the last index entry on, against the checkpoint.
func (s Unchecked) endsMatch(known Checkpoint, in *Reader, mayBeAt func(h record.Batch, room, offset int64) bool) (next int64, ok bool, err error) {
	in.Begin(s.Segment)
	first, err := in.Window(0, record.HeaderSize, min(record.HeaderSize, known.Size))
	if err != nil || !mayBeAt(record.Batch(first), known.Size, s.Base) {
		return 0, false, err
	}
	s.age.first = record.Batch(first).MaxTimestamp()
	at, next := int64(0), s.Base
	if list := s.index.load(); len(list) > 0 {
		e := list[len(list)-1]
		at, next = int64(e.position), NoOffset
	}
	s.index.bytesSinceEntry = int(known.Size - at)
	in.Begin(s.Segment)
	for at < known.Size {
		head, err := in.Window(at, record.HeaderSize, known.Size)
		if err != nil || !mayBeAt(record.Batch(head), known.Size-at, next) {
			return 0, false, err
		}
		h := record.Batch(head)
		size, end := h.Size(), h.NextOffset()
		if next == NoOffset && !s.index.lastEntryIs(end-1-s.Base) {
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
func (s Unchecked) Forget() {
	s.index.truncate(0)
	s.times.keepFirst(0)
	s.index.stale, s.times.stale = true, true
}

// SetEnd sets the end of the segment to position. Note must have been called for all batches before it.
func (s Unchecked) SetEnd(position int64) { s.size.Store(s.MilestoneAt(position)) }

// CutRest durably truncates the file to the segment's end, so that the removed bytes cannot reappear between
// records that are appended later.
func (s Unchecked) CutRest() error {
	if err := s.File.Truncate(s.Size()); err != nil {
		return err
	}
	if err := s.File.Sync(); err != nil {
		return err
	}
	return s.CutMilestones(s.End())
}

// CompleteMilestones writes header checksums for the whole segment, if the file lacks any that are needed.
func (s Unchecked) CompleteMilestones() error {
	if s.checksums.covered && !s.checksums.incomplete {
		return nil
	}
	s.checksums.addEntry(s.Size())
	return s.checksums.save()
}

// CutMilestones durably removes the header checksums of truncated batches. This has to happen
// after the batches are durably gone, and before anything is written in their place.
func (s Unchecked) CutMilestones(end HeaderChecksum) error {
	if !s.checksums.cut(end) || !s.checksums.covered {
		return nil
	}
	return s.checksums.save()
}
