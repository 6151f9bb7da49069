package vfs

import (
	"github.com/brokersim/brokersim/internal/base/gate"
	"github.com/brokersim/brokersim/internal/base/slab"
)

// WithFaults wraps disk so that each operation is subject to the faults that are active at that
// moment. Reads are affected only by faults that include OpRead.
func WithFaults(disk FS, faults *Faults) FS { return &faultyFS{disk: disk, faults: faults} }

type faultyFS struct {
	disk   FS
	faults *Faults
	gate   *gate.Gate // passed again after a delay; nil is always open
}

// ApplyFaults applies a disk's faults to an operation that the caller performs on real files, bypassing the disk.
// It waits out the delays that apply to op on name, passes the gate of the incarnation,
// and returns the error that op has to fail with. It returns nil for a disk without a gate or faults.
func ApplyFaults(disk FS, op Op, opName, name string) error {
	if g, ok := disk.(*gatedFS); ok {
		if err := g.gate.Pass(); err != nil {
			return pathError(opName, name, err)
		}
		disk = g.disk
	}
	if d, ok := disk.(*faultyFS); ok {
		return d.applyFaults(op, opName, name)
	}
	return nil
}

// applyFaults waits out any delay, and returns the error that op has to fail with.
func (ffs *faultyFS) applyFaults(op Op, opName, name string) error {
	if _, err := ffs.faults.applyFaults(ffs.gate, op, name); err != nil {
		return pathError(opName, name, err)
	}
	return nil
}

func (ffs *faultyFS) Session() string { return ffs.disk.Session() }

func (ffs *faultyFS) NameRules() NameRules { return NameRulesOf(ffs.disk) }

func (ffs *faultyFS) Open(name string) (File, error) {
	if err := ffs.applyFaults(OpOpen, "open", name); err != nil {
		return nil, err
	}
	return ffs.file(name)(ffs.disk.Open(name))
}

func (ffs *faultyFS) Create(name string) (File, error) {
	if err := ffs.applyFaults(OpCreate, "create", name); err != nil {
		return nil, err
	}
	return ffs.file(name)(ffs.disk.Create(name))
}

func (ffs *faultyFS) file(name string) func(File, error) (File, error) {
	return func(f File, err error) (File, error) {
		if err != nil {
			return nil, err
		}
		return &faultyFile{f, ffs, name}, nil
	}
}

func (ffs *faultyFS) Remove(name string) error {
	if err := ffs.applyFaults(OpRemove, "remove", name); err != nil {
		return err
	}
	return ffs.disk.Remove(name)
}

func (ffs *faultyFS) Rename(from, to string) error {
	if err := ffs.applyFaults(OpRename, "rename", from); err != nil {
		return err
	}
	return ffs.disk.Rename(from, to)
}

func (ffs *faultyFS) MkdirAll(dir string) error {
	if err := ffs.applyFaults(OpMkdir, "mkdir", dir); err != nil {
		return err
	}
	return ffs.disk.MkdirAll(dir)
}

func (ffs *faultyFS) List(dir string) ([]string, error) {
	if err := ffs.applyFaults(OpList, "list", dir); err != nil {
		return nil, err
	}
	return ffs.disk.List(dir)
}

func (ffs *faultyFS) SyncDir(dir string) error {
	if err := ffs.applyFaults(OpSyncDir, "sync", dir); err != nil {
		return err
	}
	return ffs.disk.SyncDir(dir)
}

type faultyFile struct {
	File
	disk *faultyFS
	name string
}

func (f *faultyFile) ReadAt(p []byte, off int64) (int, error) {
	if err := f.disk.applyFaults(OpRead, "read", f.name); err != nil {
		return 0, err
	}
	return f.File.ReadAt(p, off)
}

func (f *faultyFile) WriteAt(p []byte, off int64) (int, error) {
	return f.ShareAt(slab.Borrow(p), off)
}

// SharesMemory reports whether the file inside shares memory.
func (f *faultyFile) SharesMemory() bool { return SharesMemory(f.File) }

// ShareAt is subject to the faults of writes.
func (f *faultyFile) ShareAt(s slab.Span, off int64) (int, error) {
	keep, err := f.disk.faults.applyFaults(f.disk.gate, OpWrite, f.name)
	if err == nil {
		return WriteSpanAt(f.File, s, off)
	}
	n := 0
	if keep > 0 {
		n, _ = WriteSpanAt(f.File, s.Cut(0, min(keep, s.Len())), off)
	}
	return n, pathError("write", f.name, err)
}

func (f *faultyFile) Truncate(size int64) error {
	if err := f.disk.applyFaults(OpTruncate, "truncate", f.name); err != nil {
		return err
	}
	return f.File.Truncate(size)
}

func (f *faultyFile) Sync() error {
	if err := f.disk.applyFaults(OpSync, "sync", f.name); err != nil {
		return err
	}
	return f.File.Sync()
}
