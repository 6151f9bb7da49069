package partition

import (
	"errors"
	"fmt"
	"io/fs"
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/segment"
)

// A directory holds the files of one log. It knows whether they may still be written to.
type directory struct {
	fs             vfs.FS
	path           string
	created        bool                         // Open found no files
	unsynced       atomic.Pointer[newDirectory] // nil once the directory and its topic id are durable
	entriesChanged atomic.Bool                  // files were created or removed since the directory was last synced
	synced         atomic.Bool                  // synced since Open; until then, entries left by an earlier process may not be durable
	failed         atomic.Pointer[error]        // why nothing more may be written: the disk failed once, or the log is closed
}

// checkWritable returns why nothing may be written any more, or nil.
func (d *directory) checkWritable() error {
	if why := d.failed.Load(); why != nil {
		return *why
	}
	return nil
}

// fail makes the log reject all further writes, because after an error the files may no longer match the
// state in memory. Callers that wait for a sync see the error when they get the sync lock. If err is nil,
// fail does nothing.
func (d *directory) fail(doing string, err error) error {
	if err != nil {
		err = d.storageError(doing, err)
		d.failed.Store(&err)
	}
	return err
}

// storageError wraps a disk error as metadata.ErrStorage, and adds the log's path and the failed operation.
func (d *directory) storageError(doing string, err error) error {
	return fmt.Errorf("%s: %s: %w: %w", d.path, doing, metadata.ErrStorage, err)
}

// reject wraps err with the log's path and the reason for rejecting an operation.
func (d *directory) reject(err error, format string, args ...any) error {
	return fmt.Errorf("%s: %s: %w", d.path, fmt.Sprintf(format, args...), err)
}

// list returns the names of the log's files. If the directory is not there, list creates it.
func (d *directory) list() ([]string, error) {
	names, err := d.fs.List(d.path)
	if errors.Is(err, fs.ErrNotExist) {
		err = d.fs.MkdirAll(d.path)
	}
	d.created = len(names) == 0
	return names, err
}

// syncEntries fsyncs the directory, unless its entries are known to be durable.
func (d *directory) syncEntries() error {
	if changed, first := d.entriesChanged.Swap(false), !d.synced.Swap(true); !changed && !first {
		return nil
	}
	return d.fail("sync the directory", d.fs.SyncDir(d.path))
}

// readFile is like vfs.ReadFile, but returns nil and no error if the file does not exist.
func readFile(disk vfs.FS, name string) ([]byte, error) {
	b, err := vfs.ReadFile(disk, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return b, err
}

// readError returns a CorruptError as it is, and any other error as a failure of the disk.
func (d *directory) readError(err error) error {
	if c, ok := errors.AsType[*segment.CorruptError](err); ok {
		return c
	}
	if errors.Is(err, fs.ErrClosed) { // closed meanwhile
		return d.storageError("read", ErrClosed)
	}
	return d.storageError("read", err)
}

// removeSegments removes the files of segments, the newest first, durably.
func (d *directory) removeSegments(gone []*segment.Segment) error {
	for i := len(gone) - 1; i >= 0; i-- {
		if err := gone[i].Remove(); err != nil {
			return d.fail("remove a segment", err)
		}
	}
	if len(gone) == 0 {
		return nil
	}
	return d.fail("remove a segment", d.fs.SyncDir(d.path))
}
