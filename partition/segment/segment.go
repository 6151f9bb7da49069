package segment

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition/record"
)

// BatchesSuffix is the suffix of the file with the batches. All files of a segment are named after the
// offset that it begins at.
const BatchesSuffix = ".log"

// suffixes lists the suffixes of all files of a segment. The .log file comes first, because once it is
// removed, recovery deletes any indexes that are left.
var suffixes = []string{BatchesSuffix, indexFormat.suffix, timeFormat.suffix, checksumFormat.suffix, abortedFormat.suffix}

// A location says where the files of a segment are.
type location struct {
	disk       vfs.FS
	dir        string
	Base       int64  // no record in the segment has a lower offset
	tempSuffix string // appended to the file names while the segment is being built or removed
}

func (l *location) name(suffix string) string { return FileName(l.dir, l.Base, suffix) + l.tempSuffix }

// A Segment is a part of a log: a file of batches and the indexes into it. One writer appends;
// any goroutine may read below size.
type Segment struct {
	location
	Name  string // path of the .log file
	File  vfs.File
	size  readableEnd // bytes that may be read
	index index
	times timeIndex

	checksums headerChecksums
	aborted   abortedIndex

	// For the writer only.
	age    ageInfo
	sealed *Checkpoint // the checkpoint from the last snapshot; nil if there is none or it is out of date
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
	s := newSegment(location{disk, dir, base, ""})
	if err := s.create(); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// create creates the .log file and the header checksum file. The first sync creates the indexes.
func (s *Segment) create() (err error) {
	s.index.stale, s.times.stale = true, true
	if s.File, err = s.disk.Create(s.name(BatchesSuffix)); err != nil {
		return err
	}
	return s.checksums.create()
}

func newSegment(at location) *Segment {
	s := &Segment{location: at, Name: FileName(at.dir, at.Base, BatchesSuffix)}
	s.index.format, s.times.format, s.checksums.format = &indexFormat, &timeFormat, &checksumFormat
	s.index.location, s.times.location, s.checksums.location = &s.location, &s.location, &s.location
	s.aborted.format, s.aborted.location = &abortedFormat, &s.location
	s.times.newest.Store(record.NoTimestamp)
	s.age.first = record.NoTimestamp
	s.checksums.begin()
	s.size.Store(firstChecksum(at.Base))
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
	case checksumFormat.suffix:
		return &s.checksums.file
	case abortedFormat.suffix:
		return &s.aborted.file
	}
	return &s.File
}

// Note enters a batch at position into the indexes.
func (s *Segment) Note(b record.Batch, position int64, interval int) {
	offset := b.LastOffset() - s.Base
	if position == 0 {
		s.age.first = b.MaxTimestamp()
	}
	s.checksums.track(b, position, interval)
	s.times.track(offset, b.NewestTimestamp())
	if s.index.track(offset, position, int(b.Size()), interval) {
		s.times.addEntry()
	}
}

// Size returns how many bytes of batches may be read.
func (s *Segment) Size() int64 { return s.size.Load() }

// End returns the position up to which the segment may be read, with its header checksum.
func (s *Segment) End() HeaderChecksum { return s.size.end() }

// Follows reports whether a batch has the offset and the epoch that must come next.
func (s *Segment) Follows(h record.Batch) bool { return s.checksums.continuesPrevious(h) }

// HeaderChecksumAt returns the current header checksum. position must be the end of the last batch that was
// passed to Note.
func (s *Segment) HeaderChecksumAt(position int64) HeaderChecksum {
	return HeaderChecksum{uint32(position), s.checksums.sum}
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

// Show makes the batches written up to end visible to readers.
func (s *Segment) Show(end HeaderChecksum) { s.size.Store(end) }

// CountBelow returns how many of the segments begin below offset.
func CountBelow(segments []*Segment, offset int64) int {
	i, _ := slices.BinarySearchFunc(segments, offset, func(s *Segment, offset int64) int { return cmp.Compare(s.Base, offset) })
	return i
}

// From returns those of the segments that hold what lies at or above offset.
func From(segments []*Segment, offset int64) []*Segment {
	return segments[max(0, CountBelow(segments, offset+1)-1):]
}
