package segment

import (
	"errors"
	"io/fs"

	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// deletedSuffix is appended to the names of files that are about to be removed.
const deletedSuffix = ".deleted"

// RemoveOldest removes the oldest segments of a log, which must no longer be in use. It first renames
// them durably, oldest first, so that a crash leaves no hole in the log. Recovery deletes any
// renamed files that remain. The caller syncs the directory.
func RemoveOldest(gone []*Segment) error {
	for _, s := range gone {
		s.Close()
		for _, suffix := range suffixes {
			if err := s.disk.Rename(s.name(suffix), s.name(suffix)+deletedSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		s.tempSuffix = deletedSuffix
		if err := s.disk.SyncDir(s.dir); err != nil {
			return err
		}
	}
	for _, s := range gone {
		if err := s.Remove(); err != nil {
			return err
		}
	}
	return nil
}

// removeIfExists removes a file, and ignores the error if the file does not exist.
func removeIfExists(disk vfs.FS, name string) error {
	if err := disk.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Remove closes a segment and removes its files.
func (s *Segment) Remove() error {
	s.Close()
	for _, suffix := range suffixes {
		if err := removeIfExists(s.disk, s.name(suffix)); err != nil {
			return err
		}
	}
	return nil
}

// Remove removes the files of a segment that is not open.
func Remove(disk vfs.FS, dir string, base int64) error {
	return newSegment(location{disk, dir, base, ""}).Remove()
}
