package segment

import (
	"cmp"
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// A renamableFile is an open file that can be renamed while other goroutines use it. Windows does not
// rename an open file, so rename closes the file and opens it again. A call that overlaps with a
// rename waits for it and is repeated.
type renamableFile struct{ current atomic.Pointer[handle] }

// A handle is the open file from one rename to the next.
type handle struct {
	file     vfs.File
	err      error         // why the file could not be opened again; then file is nil
	retired  atomic.Bool   // a rename is about to close file, or has closed it
	replaced chan struct{} // closed when the next handle is the current one
}

func newRenamableFile(file vfs.File) *renamableFile {
	f := new(renamableFile)
	f.current.Store(&handle{file: file, replaced: make(chan struct{})})
	return f
}

// rename gives the file another name. If that fails, the file stays readable under the old one. The
// caller must not call rename or Close concurrently.
func (f *renamableFile) rename(disk vfs.FS, from, to string) error {
	old := f.current.Load()
	if old.err != nil {
		return old.err
	}
	old.retired.Store(true)
	defer close(old.replaced)
	err := old.file.Close()
	if err == nil {
		err = disk.Rename(from, to)
	}
	if err != nil {
		to = from
	}
	next := &handle{replaced: make(chan struct{})}
	next.file, next.err = disk.Open(to)
	f.current.Store(next)
	return cmp.Or(err, next.err)
}

// withFile calls op with the open file, and again if a rename has closed that file meanwhile.
func (f *renamableFile) withFile(op func(vfs.File) error) error {
	for {
		h := f.current.Load()
		if h.err != nil {
			return h.err
		}
		if err := op(h.file); err == nil || !h.retired.Load() {
			return err
		}
		<-h.replaced
	}
}

func (f *renamableFile) ReadAt(p []byte, off int64) (n int, err error) {
	err = f.withFile(func(file vfs.File) error { n, err = file.ReadAt(p, off); return err })
	return n, err
}

func (f *renamableFile) WriteAt(p []byte, off int64) (n int, err error) {
	err = f.withFile(func(file vfs.File) error { n, err = file.WriteAt(p, off); return err })
	return n, err
}

func (f *renamableFile) Size() (size int64, err error) {
	err = f.withFile(func(file vfs.File) error { size, err = file.Size(); return err })
	return size, err
}

func (f *renamableFile) Truncate(size int64) error {
	return f.withFile(func(file vfs.File) error { return file.Truncate(size) })
}

func (f *renamableFile) Sync() error { return f.withFile(vfs.File.Sync) }

func (f *renamableFile) Close() error { return f.withFile(vfs.File.Close) }
