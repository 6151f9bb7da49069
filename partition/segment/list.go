package segment

import (
	"path"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/internal/vfs"
)

// SnapshotSuffix follows the offset in the name of a snapshot.
const SnapshotSuffix = ".snapshot"

// Files is what recovery finds in a log's directory: the offsets in the files' names,
// ascending.
type Files struct {
	Segments, Snapshots []int64
	Aborted             []int64 // the segments that have a .txnindex file
}

// List returns which of the files with these names, which are sorted, the log has, after it has
// finished or swept up what an interrupted change has left behind.
func List(disk vfs.FS, dir string, names []string) (found Files, err error) {
	if slices.ContainsFunc(names, replacing) {
		if err = resumeSwaps(disk, dir, names); err == nil {
			names, err = disk.List(dir)
		}
		if err != nil {
			return found, err
		}
	}
	for _, name := range names {
		if stray(name, names) {
			if err := disk.Remove(path.Join(dir, name)); err != nil {
				return found, err
			}
			continue
		}
		if base, ok := segmentBase(name, BatchesSuffix); ok {
			found.Segments = append(found.Segments, base)
		}
		if base, ok := segmentBase(name, abortedFormat.suffix); ok {
			found.Aborted = append(found.Aborted, base)
		}
		if at, ok := segmentBase(name, SnapshotSuffix); ok {
			found.Snapshots = append(found.Snapshots, at)
		}
	}
	return found, nil
}

// stray reports whether a file is not needed any more: it was being removed, it was never
// finished, or it is an index without a segment. names are those of all files that there are.
func stray(name string, names []string) bool {
	of, isIndex := indexBase(name)
	if !isIndex {
		return leftover(name)
	}
	_, there := slices.BinarySearch(names, FileName("", of, BatchesSuffix))
	return !there
}

// replacing reports whether a file is that of a segment that was to replace others.
func replacing(name string) bool {
	return strings.HasSuffix(name, cleanedSuffix) || strings.HasSuffix(name, swapSuffix)
}

// indexBase returns the offset in the name of an index.
func indexBase(name string) (base int64, ok bool) {
	for _, suffix := range suffixes[1:] {
		if base, ok = segmentBase(name, suffix); ok {
			break
		}
	}
	return base, ok
}

// resumeSwaps finishes what a crash has left of a compaction, before anything else is done with
// the log's files. It removes segments that were not whole, and puts one that was taking the
// place of others there.
func resumeSwaps(disk vfs.FS, dir string, names []string) error {
	for _, name := range names {
		base, swapping := segmentBase(name, BatchesSuffix+swapSuffix)
		if !swapping {
			continue
		}
		end, err := swapEnd(disk, dir, base)
		if err != nil {
			return err
		}
		rename := func(_, from, to string) error { return disk.Rename(from, to) }
		if err := finishSwap(disk, dir, base, replacedBy(names, base, end), rename); err != nil {
			return err
		}
	}
	for _, name := range names {
		if replacing(name) {
			if err := removeThere(disk, path.Join(dir, name)); err != nil {
				return err
			}
		}
	}
	return nil
}

// replacedBy returns the bases of the segments that begin from base up to end. At least one
// segment always lies beyond, the active one; if none does, end is not what was written.
func replacedBy(names []string, base, end int64) (old []int64) {
	old = []int64{base}
	for _, name := range names {
		b, ok := segmentBase(name, BatchesSuffix)
		if ok && b >= end {
			return old
		}
		if ok && b > base {
			old = append(old, b)
		}
	}
	return []int64{base}
}

// swapEnd returns the offset after a segment that is named .swap, as far as the segment is sound.
// Damage in it is for recovery to find and report, and until then no reason to remove anything.
func swapEnd(disk vfs.FS, dir string, base int64) (end int64, err error) {
	s := newSegment(place{disk, dir, base, swapSuffix})
	defer s.Close()
	size, err := s.open()
	m := &s.milestones
	if err == nil && m.file == nil {
		s.temporary = "" // they have their final name already
		err = m.read(size)
	}
	if err != nil {
		return 0, err
	}
	end = base
	in, ahead := new(Reader), m.load()[1:]
	in.Begin(s)
	for at, next := int64(0), base; at < size; {
		h, err := s.soundHeader(in, at, size)
		if err != nil || h == nil || h.BaseOffset() < next {
			return end, err
		}
		m.sum = addHeader(m.sum, h)
		at, next = at+h.Size(), h.NextOffset()
		switch {
		case !m.vouches:
			end = next
		case len(ahead) > 0 && at >= ahead[0].Position():
			if ahead[0] != (Milestone{uint32(at), m.sum}) {
				return end, nil
			}
			end, ahead = next, ahead[1:]
		}
	}
	return end, nil
}

// leftover reports whether a file was being removed, or was never finished.
func leftover(name string) bool {
	return strings.HasSuffix(name, ".tmp") || path.Ext(name) == deletedSuffix
}
