package segment

import (
	"errors"
	"io/fs"

	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// A new segment replaces those that it was made from in several steps, and the machine may
// lose power between any two:
//
//  1. The files of the new segment, which are synced, are renamed to .swap, the batches last.
//     This commits the replacement: after a crash, Open does the remaining steps.
//  2. The old segments are removed, except the first, which has the new segment's name.
//  3. The new files get their final names, and so replace those of the first old segment. The .log
//     file comes last, once the other renames are durable.
//
// After a crash, the files still tell which old segments the new one replaces: all that begin
// where it does or within it. Its last batch ends where the last of them did.

// replacementSuffixes are the suffixes of a replacement's files, with the .log file last.
var replacementSuffixes = []string{indexFormat.suffix, timeFormat.suffix, checksumFormat.suffix, abortedFormat.suffix, BatchesSuffix}

// These suffixes mark the files of a segment that compaction is creating. The files end in .cleaned until they are
// complete and synced, and then in .swap while they replace the original segments.
const (
	cleanedSuffix = ".cleaned"
	swapSuffix    = ".swap"
)

// A Replacement is a compacted segment that is being built to replace others. It has no readers yet.
type Replacement struct{ *Segment }

// CreateReplacement begins a segment that is to replace s, and perhaps others after it.
func (s *Segment) CreateReplacement() (Replacement, error) {
	fresh := Replacement{newSegment(location{s.disk, s.dir, s.Base, cleanedSuffix})}
	if err := fresh.create(); err != nil {
		fresh.Discard()
		return Replacement{}, err
	}
	return fresh, nil
}

// Write appends batches. Note must already have been called for each of them.
func (r Replacement) Write(batches []byte) error {
	at := r.Size()
	if len(batches) > 0 {
		if _, err := r.File.WriteAt(batches, at); err != nil {
			return err
		}
	}
	r.size.Store(r.HeaderChecksumAt(at + int64(len(batches))))
	return nil
}

// Finish makes a replacement durable, except for the names of its files.
func (r Replacement) Finish() error {
	r.times.addEntry()
	r.checksums.addEntry(r.Size())
	return runInOrder(r.syncIndexes, r.File.Sync)
}

// Discard removes a replacement that will not be used. The next Open removes any file that Discard
// fails to remove.
func (r Replacement) Discard() {
	r.Close()
	for _, suffix := range replacementSuffixes {
		_ = r.disk.Remove(r.name(suffix))
	}
}

// Announce commits the replacement by renaming its files to .swap (step 1).
func (r Replacement) Announce() error {
	for _, suffix := range replacementSuffixes {
		if f := r.file(suffix); *f != nil {
			*f = newRenamableFile(*f)
		}
		if err := r.rename(suffix, r.name(suffix), FileName(r.dir, r.Base, suffix)+swapSuffix); err != nil {
			return err
		}
	}
	r.tempSuffix = ""
	return r.disk.SyncDir(r.dir)
}

// rename renames one of the replacement's files, if it has that file. The file stays usable.
func (r Replacement) rename(suffix, from, to string) error {
	if f, ok := (*r.file(suffix)).(*renamableFile); ok {
		return f.rename(r.disk, from, to)
	}
	return nil
}

// TakePlace removes the old segments and gives the files their final names (steps 2 and 3). The old segments
// must no longer be in use.
func (r Replacement) TakePlace(group []*Segment) error {
	bases := make([]int64, len(group))
	for i, old := range group {
		old.Close()
		bases[i] = old.Base
	}
	if first := group[0]; first.aborted.file != nil { // the replacement may have no .txnindex to overwrite the old one
		if err := removeIfExists(r.disk, first.name(abortedFormat.suffix)); err != nil {
			return err
		}
	}
	return finishSwap(r.disk, r.dir, r.Base, bases, r.rename)
}

// finishSwap does the steps that are left once a segment's files are named .swap. old are the
// bases of the segments that it replaces. Some of the steps may have been done before a crash.
// rename renames the new segment's file with that suffix.
func finishSwap(disk vfs.FS, dir string, base int64, old []int64, rename func(suffix, from, to string) error) error {
	for _, b := range old {
		if b == base {
			continue // the new files take over its names
		}
		if err := Remove(disk, dir, b); err != nil {
			return err
		}
	}
	if err := disk.SyncDir(dir); err != nil {
		return err
	}
	for _, suffix := range replacementSuffixes {
		if suffix == BatchesSuffix { // the indexes' renames must be durable before that of the .log file
			if err := disk.SyncDir(dir); err != nil {
				return err
			}
		}
		name := FileName(dir, base, suffix)
		if err := rename(suffix, name+swapSuffix, name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return disk.SyncDir(dir)
}
