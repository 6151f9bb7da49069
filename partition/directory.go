package partition

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/segment"
)

// A directory holds the files of one log. It knows whether they may still be written to.
type directory struct {
	fs       vfs.FS
	path     string
	newNames atomic.Bool           // files were created or removed since the directory was last synced
	synced   atomic.Bool           // since Open; before, an earlier process may have left names that are not durable
	failed   atomic.Pointer[error] // why nothing more may be written: the disk failed once, or the log is closed
}

// usable returns why nothing may be written any more, or nil.
func (d *directory) usable() error {
	if why := d.failed.Load(); why != nil {
		return *why
	}
	return nil
}

// fail makes the log refuse all further writes: the disk may hold more or less than the log knows
// of. Callers that wait for a sync learn of the error when they get the sync lock. If there is no
// error, fail does nothing.
func (d *directory) fail(doing string, err error) error {
	if err != nil {
		err = d.storage(doing, err)
		d.failed.Store(&err)
	}
	return err
}

// storage wraps an error of the disk as metadata.ErrStorage, with the log and what it was doing.
func (d *directory) storage(doing string, err error) error {
	return fmt.Errorf("%s: %s: %w: %w", d.path, doing, metadata.ErrStorage, err)
}

// refuse wraps err with the log and the reason.
func (d *directory) refuse(err error, format string, args ...any) error {
	return fmt.Errorf("%s: %s: %w", d.path, fmt.Sprintf(format, args...), err)
}

// list returns the names of the log's files. If the directory is not there, list creates it, and makes
// it durable before it gets its first file.
func (d *directory) list() ([]string, error) {
	names, err := d.fs.List(d.path)
	if errors.Is(err, fs.ErrNotExist) {
		err = d.fs.MkdirAll(d.path)
	}
	if err == nil && len(names) == 0 {
		err = d.fs.SyncDir(path.Dir(d.path))
	}
	return names, err
}

// syncNames makes the names of the files durable, unless they are known to be.
func (d *directory) syncNames() error {
	if changed, first := d.newNames.Swap(false), !d.synced.Swap(true); !changed && !first {
		return nil
	}
	return d.fail("sync the directory", d.fs.SyncDir(d.path))
}

// readFile is vfs.ReadFile for a file that may be missing.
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
		return d.storage("read", ErrClosed)
	}
	return d.storage("read", err)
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
