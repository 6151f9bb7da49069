package segment

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/brokersim/brokersim/internal/vfs"
	"github.com/brokersim/brokersim/partition/record"
)

// BatchesSuffix is that of the file with the batches. All files of a segment are named after the
// offset that it begins at.
const BatchesSuffix = ".log"

// suffixes are those of all files of a segment. The batches come first: when they are removed,
// recovery sweeps up indexes without them.
var suffixes = []string{BatchesSuffix, indexFormat.suffix, timeFormat.suffix, milestoneFormat.suffix, abortedFormat.suffix}

// A place says where the files of a segment are.
type place struct {
	disk      vfs.FS
	dir       string
	Base      int64  // no record in the segment has a lower offset
	temporary string // what follows the files' names while the segment is being made or removed
}

func (p *place) name(suffix string) string { return FileName(p.dir, p.Base, suffix) + p.temporary }

// A Segment is a stretch of a log: a file of batches and the indexes into it. One writer appends;
// any goroutine may read below size.
type Segment struct {
	place
	Name  string // of the file with the batches
	File  vfs.File
	size  extent // bytes that may be read
	index index
	times timeIndex

	milestones milestones
	aborted    abortedIndex

	// For the writer only.
	seen   seen  // its age
	sealed *Seal // what was durable the last time that a snapshot was written; nil: not known
}

// FileName returns the name of a file that is named after an offset.
func FileName(dir string, base int64, suffix string) string {
	return path.Join(dir, fmt.Sprintf("%020d%s", base, suffix))
}

// segmentBase returns the offset in the name of a segment's file.
func segmentBase(name, suffix string) (base int64, ok bool) {
	digits, ok := strings.CutSuffix(name, suffix)
	if !ok || len(digits) != 20 {
		return 0, false
	}
	base, err := strconv.ParseInt(digits, 10, 64)
	return base, err == nil && base >= 0
}

// Create creates the files of an empty segment.
func Create(disk vfs.FS, dir string, base int64) (*Segment, error) {
	s := newSegment(place{disk, dir, base, ""})
	if err := s.create(); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// create creates the files that a segment has from the beginning on. The first sync adds the others.
func (s *Segment) create() (err error) {
	s.index.stale, s.times.stale = true, true
	if s.File, err = s.disk.Create(s.name(BatchesSuffix)); err != nil {
		return err
	}
	return s.milestones.create()
}

func newSegment(at place) *Segment {
	s := &Segment{place: at, Name: FileName(at.dir, at.Base, BatchesSuffix)}
	s.index.format, s.times.format, s.milestones.format = &indexFormat, &timeFormat, &milestoneFormat
	s.index.in, s.times.in, s.milestones.in = &s.place, &s.place, &s.place
	s.aborted.format, s.aborted.in = &abortedFormat, &s.place
	s.times.newest.Store(record.NoTimestamp)
	s.seen.first = record.NoTimestamp
	s.milestones.begin()
	s.size.Store(firstMilestone(at.Base))
	return s
}

// Close closes the files. Errors are of no consequence: everything that had to be durable has
// been synced.
func (s *Segment) Close() {
	for _, suffix := range suffixes {
		if f := *s.file(suffix); f != nil {
			_ = f.Close()
		}
	}
}

// file returns the field that holds the open file with one of the suffixes.
func (s *Segment) file(suffix string) *vfs.File {
	switch suffix {
	case indexFormat.suffix:
		return &s.index.file
	case timeFormat.suffix:
		return &s.times.file
	case milestoneFormat.suffix:
		return &s.milestones.file
	case abortedFormat.suffix:
		return &s.aborted.file
	}
	return &s.File
}

// Note enters a batch at position into the indexes.
func (s *Segment) Note(b record.Batch, position int64, interval int) {
	offset := b.LastOffset() - s.Base
	if position == 0 {
		s.seen.first = b.MaxTimestamp()
	}
	s.milestones.note(b, position, interval)
	s.times.note(offset, b.NewestTimestamp())
	if s.index.note(offset, position, int(b.Size()), interval) {
		s.times.mark()
	}
}

// Size returns how many bytes of batches may be read.
func (s *Segment) Size() int64 { return s.size.Load() }

// End returns the milestone up to which the segment may be read.
func (s *Segment) End() Milestone { return s.size.end() }

// Follows reports whether a batch has the offset and the epoch that must come next.
func (s *Segment) Follows(h record.Batch) bool { return s.milestones.follows(h) }

// MilestoneAt returns the milestone at a position, where the batches end that Note has taken
// account of.
func (s *Segment) MilestoneAt(position int64) Milestone {
	return Milestone{uint32(position), s.milestones.sum}
}

// IndexSizes returns how many bytes the indexes take in their files.
func (s *Segment) IndexSizes() (offsets, times int64) {
	return s.index.n.Load() * indexEntrySize, s.times.n.Load() * timeEntrySize
}

// Ceiling returns the position of a batch that ends at or above offset, so that no batch after it ends
// below; ok is false if the index knows none.
func (s *Segment) Ceiling(offset int64) (position int64, ok bool) {
	return s.index.ceiling(offset - s.Base)
}

// Show lets readers see what is written up to a milestone.
func (s *Segment) Show(end Milestone) { s.size.Store(end) }

// CountBelow returns how many of the segments begin below offset.
func CountBelow(segments []*Segment, offset int64) int {
	i, _ := slices.BinarySearchFunc(segments, offset, func(s *Segment, offset int64) int { return cmp.Compare(s.Base, offset) })
	return i
}

// From returns those of the segments that hold what lies at or above offset.
func From(segments []*Segment, offset int64) []*Segment {
	return segments[max(0, CountBelow(segments, offset+1)-1):]
}
