package vfs

import (
	"errors"
	"io"
	"io/fs"
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/base/slab"
)

// A memFile is an open file of a Mem. It becomes unusable when the disk loses power or is wiped.
type memFile struct {
	mem        *Mem
	node       *inode
	name       string
	generation int64

	closed atomic.Bool
}

// handle opens n. The caller holds m.mu.
func (m *Mem) handle(n *inode, name string) *memFile {
	n.refs++
	n.handles++
	m.handles++
	return &memFile{mem: m, node: n, name: name, generation: m.generation.Load()}
}

var errNegative = errors.New("negative offset or size")

func (f *memFile) ReadAt(p []byte, off int64) (int, error) {
	f.node.mu.RLock()
	defer f.node.mu.RUnlock()
	if err := f.checkUsable("read", off); err != nil {
		return 0, err
	}
	n := f.node.content.readAt(p, off)
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (f *memFile) WriteAt(p []byte, off int64) (int, error) {
	return f.ShareAt(slab.Borrow(p), off)
}

// SharesMemory returns true: shared bytes need not be copied into memory.
func (f *memFile) SharesMemory() bool { return true }

// ShareAt is WriteAt, but shares s if it becomes the end of the file.
func (f *memFile) ShareAt(s slab.Span, off int64) (int, error) {
	f.node.mu.Lock()
	defer f.node.mu.Unlock()
	if err := f.checkUsable("write", off); err != nil {
		return 0, err
	}
	if s.Len() > 0 {
		f.node.write(&f.mem.chunks, s, off)
	}
	return s.Len(), nil
}

func (f *memFile) Truncate(size int64) error {
	f.node.mu.Lock()
	defer f.node.mu.Unlock()
	if err := f.checkUsable("truncate", size); err != nil {
		return err
	}
	f.node.truncate(&f.mem.chunks, size)
	return nil
}

func (f *memFile) Sync() error {
	f.node.mu.Lock()
	defer f.node.mu.Unlock()
	if err := f.checkUsable("sync", 0); err != nil {
		return err
	}
	f.node.sync(&f.mem.chunks)
	return nil
}

func (f *memFile) Size() (int64, error) {
	f.node.mu.RLock()
	defer f.node.mu.RUnlock()
	if err := f.checkUsable("stat", 0); err != nil {
		return 0, err
	}
	return f.node.content.size, nil
}

// Close returns an error if the file is closed already.
func (f *memFile) Close() error {
	if f.closed.Swap(true) {
		return pathError("close", f.name, fs.ErrClosed)
	}
	f.mem.mu.Lock()
	defer f.mem.mu.Unlock()
	f.node.handles--
	f.mem.handles--
	f.mem.release(f.node)
	return nil
}

// checkUsable returns an error if an operation may not go on. The caller holds the inode's lock.
func (f *memFile) checkUsable(op string, off int64) error {
	switch {
	case f.closed.Load() || f.generation != f.mem.generation.Load():
		return pathError(op, f.name, fs.ErrClosed)
	case off < 0:
		return pathError(op, f.name, errNegative)
	}
	return nil
}
