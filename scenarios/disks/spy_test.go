package disks

import (
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/sim/machine"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// A spy wraps the disk of one incarnation of a node. It counts the changes that the incarnation makes after it has
// ended, and can block an operation inside the disk, where it cannot be canceled.
type spy struct {
	machine.Disk
	ended atomic.Bool
	late  atomic.Int64 // changes that came after the end
	stall atomic.Pointer[stall]
}

// A stall holds the first operation of a kind.
type stall struct {
	op      vfs.Op
	taken   atomic.Bool
	held    chan struct{} // closed when the operation is held
	release chan struct{} // close it to let the operation go
}

func newStall(op vfs.Op) *stall {
	return &stall{op: op, held: make(chan struct{}), release: make(chan struct{})}
}

// touch is called before each change of the disk.
func (s *spy) touch(op vfs.Op) {
	if st := s.stall.Load(); st != nil && st.op == op && !st.taken.Swap(true) {
		close(st.held)
		<-st.release
	}
	if s.ended.Load() {
		s.late.Add(1)
	}
}

func (s *spy) Open(name string) (vfs.File, error) { return s.file(s.Disk.Open(name)) }

func (s *spy) Create(name string) (vfs.File, error) {
	s.touch(vfs.OpCreate)
	return s.file(s.Disk.Create(name))
}

func (s *spy) file(f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return &spyFile{f, s}, nil
}

func (s *spy) Remove(name string) error { s.touch(vfs.OpRemove); return s.Disk.Remove(name) }

func (s *spy) Rename(from, to string) error {
	s.touch(vfs.OpRename)
	return s.Disk.Rename(from, to)
}

func (s *spy) MkdirAll(dir string) error { s.touch(vfs.OpMkdir); return s.Disk.MkdirAll(dir) }
func (s *spy) SyncDir(dir string) error  { s.touch(vfs.OpSyncDir); return s.Disk.SyncDir(dir) }

type spyFile struct {
	vfs.File
	spy *spy
}

func (f *spyFile) WriteAt(b []byte, at int64) (int, error) {
	f.spy.touch(vfs.OpWrite)
	return f.File.WriteAt(b, at)
}

func (f *spyFile) Truncate(size int64) error {
	f.spy.touch(vfs.OpTruncate)
	return f.File.Truncate(size)
}

func (f *spyFile) Sync() error { f.spy.touch(vfs.OpSync); return f.File.Sync() }
