package openfiles

import (
	"cmp"
	"container/list"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
)

// A File is a real file, independent of its current name and of whether it currently has a descriptor. All callers
// that have opened the file, its owners, share one File.
type File struct {
	cache *Cache
	open  func() (*os.File, error) // opens it by the name that it has now

	use      sync.RWMutex // held for reading while the file is used, and for writing while it is opened or closed
	file     *os.File     // nil while it is closed
	owners   int          // how many have opened it and not closed it yet
	unlinked bool         // it has no name by which it could be opened again

	unsynced atomic.Bool           // it was changed since its last sync
	failed   atomic.Pointer[error] // the error of a failed sync; the disk's state is then unknown, so writes fail
	recent   atomic.Bool           // it was used since the cache's last scan

	// Where it is in the cache while it is open. Guarded by the cache's mu.
	lru     *list.List
	element *list.Element
}

// NewFile returns a file without owners. open opens it by the name that it has at that
// moment. It is called without a lock.
func (c *Cache) NewFile(open func() (*os.File, error)) *File { return &File{cache: c, open: open} }

// Add registers one more owner, and takes over the descriptor that this owner has opened for f.
func (f *File) Add(file *os.File) {
	f.use.Lock()
	f.owners++
	f.keepLocked(file)
	f.use.Unlock()
	f.use.RLock()
	defer f.use.RUnlock()
	f.cache.shrink() // closes others, since f is in use
}

// keepLocked makes file the descriptor of f. If f has one already, it closes file instead.
func (f *File) keepLocked(file *os.File) {
	if f.file != nil {
		_ = file.Close()
		return
	}
	f.file = file
	f.recent.Store(true)
	f.cache.add(f)
}

// Unlink must be called before f's name is removed. Since f cannot be reopened afterwards, it then stays open for as
// long as it has owners. open opens it by its current name.
func (f *File) Unlink(open func() (*os.File, error)) error {
	f.use.Lock()
	defer f.use.Unlock()
	if f.owners > 0 && f.file == nil {
		file, err := open()
		if err != nil {
			return err
		}
		f.keepLocked(file)
	}
	f.unlinked = true
	return nil
}

// Close removes an owner. For the last owner it closes the file, without syncing it.
func (f *File) Close() error {
	f.use.Lock()
	defer f.use.Unlock()
	if f.owners--; f.owners > 0 {
		return nil
	}
	err := f.failure()
	f.failed.Store(nil)
	if f.file != nil {
		f.cache.remove(f)
		err = cmp.Or(err, f.file.Close())
		f.file = nil
	}
	return err
}

// acquire returns the open file. It stays open until f.use is unlocked for reading.
func (f *File) acquire() (*os.File, error) {
	f.use.RLock()
	for f.file == nil {
		f.use.RUnlock()
		if err := f.cache.Try(f.reopen); err != nil {
			return nil, err
		}
		f.use.RLock()
		f.cache.shrink()
	}
	if !f.recent.Load() {
		f.recent.Store(true)
	}
	return f.file, nil
}

func (f *File) reopen() error {
	file, err := f.open()
	if err != nil {
		return err
	}
	f.use.Lock()
	defer f.use.Unlock()
	if f.owners == 0 {
		_ = file.Close()
		return fs.ErrClosed
	}
	f.keepLocked(file)
	return nil
}

// tryLockForEviction locks f.use for writing and returns true, unless the file is in use or could not be reopened.
func (f *File) tryLockForEviction() bool {
	if !f.use.TryLock() {
		return false
	}
	if f.unlinked {
		f.use.Unlock()
		return false
	}
	return true
}

// evict syncs and closes the descriptor, and releases the lock that tryLockForEviction has taken.
func (f *File) evict() {
	defer f.use.Unlock()
	if f.unsynced.Swap(false) && f.failure() == nil {
		_ = f.recordError(f.file.Sync())
	}
	_ = f.recordError(f.file.Close())
	f.file = nil
}

// recordError keeps the error of a sync for all owners of the file, because the kernel reports it only once.
func (f *File) recordError(err error) error {
	if err != nil {
		f.failed.CompareAndSwap(nil, &err)
	}
	return err
}

func (f *File) failure() error {
	if err := f.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// ReadAt implements [io.ReaderAt].
func (f *File) ReadAt(p []byte, off int64) (int, error) {
	file, err := f.acquire()
	if err != nil {
		return 0, err
	}
	defer f.use.RUnlock()
	return file.ReadAt(p, off)
}

// WriteAt implements [io.WriterAt].
func (f *File) WriteAt(p []byte, off int64) (n int, err error) {
	err = f.change(func(file *os.File) error {
		preallocate(file, off, len(p))
		n, err = file.WriteAt(p, off)
		return err
	})
	return n, err
}

// Truncate changes the size of the file.
func (f *File) Truncate(size int64) error {
	return f.change(func(file *os.File) error { return file.Truncate(size) })
}

func (f *File) change(do func(*os.File) error) error {
	file, err := f.acquire()
	if err != nil {
		return err
	}
	defer f.use.RUnlock()
	if err := f.failure(); err != nil {
		return err
	}
	err = do(file)
	f.unsynced.Store(true) // after the change, since a sync that has begun before may have missed it
	return err
}

// Sync makes the file's bytes durable.
func (f *File) Sync() error {
	file, err := f.acquire()
	if err != nil {
		return err
	}
	defer f.use.RUnlock()
	if err := f.failure(); err != nil {
		return err
	}
	f.unsynced.Store(false)
	err = f.recordError(file.Sync())
	f.cache.synced(f)
	return err
}

// Size returns the length of the file.
func (f *File) Size() (int64, error) {
	file, err := f.acquire()
	if err != nil {
		return 0, err
	}
	defer f.use.RUnlock()
	info, err := file.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}
