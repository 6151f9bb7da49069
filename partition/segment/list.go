package segment

import (
	"path"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// SnapshotSuffix follows the offset in the name of a snapshot.
const SnapshotSuffix = ".snapshot"

// Files is what recovery finds in a log's directory: the offsets in the files' names,
// ascending.
type Files struct {
	Segments, Snapshots []int64
	Aborted             []int64 // the segments that have a .txnindex file
}

// List classifies the files of a log, given their sorted names. It also finishes interrupted segment swaps,
// and removes the files that other interrupted changes have left on disk.
func List(disk vfs.FS, dir string, names []string) (found Files, err error) {
	if slices.ContainsFunc(names, isReplacementFile) {
		if err = resumeSwaps(disk, dir, names); err == nil {
			names, err = disk.List(dir)
		}
		if err != nil {
			return found, err
		}
	}
	for _, name := range names {
		if isStrayFile(name, names) {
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

// isStrayFile reports whether a file is not needed any more: it was being removed, it was never
// finished, or it is an index without a segment. names lists all files in the directory.
func isStrayFile(name string, names []string) bool {
	of, isIndex := indexBase(name)
	if !isIndex {
		return isLeftoverFile(name)
	}
	_, there := slices.BinarySearch(names, FileName("", of, BatchesSuffix))
	return !there
}

// isReplacementFile reports whether a file belongs to a compacted segment that was to replace others.
func isReplacementFile(name string) bool {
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

// resumeSwaps cleans up after a compaction that a crash has interrupted, before anything else is done
// with the log's files. It completes the swap of each .swap segment, and removes the files of
// incomplete replacements.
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
		if isReplacementFile(name) {
			if err := removeIfExists(disk, path.Join(dir, name)); err != nil {
				return err
			}
		}
	}
	return nil
}

// replacedBy returns the bases of the segments that begin from base up to end. At least one
// segment, the active one, always begins at or above end. If none does, end is corrupt, and only base is returned.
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

// swapEnd returns the offset after the valid part of a .swap segment. Recovery will find and report any
// damage later, so damage must not cause further segments to be removed here.
func swapEnd(disk vfs.FS, dir string, base int64) (end int64, err error) {
	s := newSegment(location{disk, dir, base, swapSuffix})
	defer s.Close()
	size, err := s.open()
	m := &s.checksums
	if err == nil && m.file == nil {
		s.tempSuffix = "" // the checksum file may have its final name already
		err = m.read(size)
	}
	if err != nil {
		return 0, err
	}
	end = base
	in, ahead := new(Reader), m.load()[1:]
	in.Begin(s)
	for at, next := int64(0), base; at < size; {
		h, err := s.validHeader(in, at, size)
		if err != nil || h == nil || h.BaseOffset() < next {
			return end, err
		}
		m.sum = addHeader(m.sum, h)
		at, next = at+h.Size(), h.NextOffset()
		switch {
		case !m.covered:
			end = next
		case len(ahead) > 0 && at >= ahead[0].Position():
			if ahead[0] != (HeaderChecksum{uint32(at), m.sum}) {
				return end, nil
			}
			end, ahead = next, ahead[1:]
		}
	}
	return end, nil
}

// isLeftoverFile reports whether a file was being removed, or was never finished.
func isLeftoverFile(name string) bool {
	return strings.HasSuffix(name, ".tmp") || path.Ext(name) == deletedSuffix
}
