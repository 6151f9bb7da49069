package vfs

import (
	"github.com/brokersim/brokersim/internal/base/gate"
	"github.com/brokersim/brokersim/internal/base/slab"
)

// Gated returns the disk as one incarnation of a node sees it. Every operation passes g
// first, so it waits while the node is paused and fails with gate.ErrShut once the
// incarnation has ended. If WithFaults made disk, an operation that was slow passes g
// again before it has any effect, so that nothing of an ended incarnation arrives late.
func Gated(disk FS, g *gate.Gate) FS {
	if f, ok := disk.(*faultyFS); ok {
		disk = &faultyFS{f.disk, f.faults, g}
	}
	return &gatedFS{disk, g}
}

type gatedFS struct {
	disk FS
	gate *gate.Gate
}

func (g *gatedFS) Session() string { return g.disk.Session() }

func (g *gatedFS) NameRules() NameRules { return NameRulesOf(g.disk) }

func (g *gatedFS) Open(name string) (File, error) {
	if err := g.gate.Pass(); err != nil {
		return nil, pathError("open", name, err)
	}
	return g.file(g.disk.Open(name))
}

func (g *gatedFS) Create(name string) (File, error) {
	if err := g.gate.Pass(); err != nil {
		return nil, pathError("create", name, err)
	}
	return g.file(g.disk.Create(name))
}

func (g *gatedFS) file(f File, err error) (File, error) {
	if err != nil {
		return nil, err
	}
	return &gatedFile{f, g.gate}, nil
}

func (g *gatedFS) Remove(name string) error {
	if err := g.gate.Pass(); err != nil {
		return pathError("remove", name, err)
	}
	return g.disk.Remove(name)
}

func (g *gatedFS) Rename(from, to string) error {
	if err := g.gate.Pass(); err != nil {
		return pathError("rename", from, err)
	}
	return g.disk.Rename(from, to)
}

func (g *gatedFS) MkdirAll(dir string) error {
	if err := g.gate.Pass(); err != nil {
		return pathError("mkdir", dir, err)
	}
	return g.disk.MkdirAll(dir)
}

func (g *gatedFS) List(dir string) ([]string, error) {
	if err := g.gate.Pass(); err != nil {
		return nil, pathError("list", dir, err)
	}
	return g.disk.List(dir)
}

func (g *gatedFS) SyncDir(dir string) error {
	if err := g.gate.Pass(); err != nil {
		return pathError("sync", dir, err)
	}
	return g.disk.SyncDir(dir)
}

// gatedFile passes the gate for everything but Close: an ended incarnation may
// always close its files.
type gatedFile struct {
	File
	gate *gate.Gate
}

func (f *gatedFile) ReadAt(p []byte, off int64) (int, error) {
	if err := f.gate.Pass(); err != nil {
		return 0, err
	}
	return f.File.ReadAt(p, off)
}

func (f *gatedFile) WriteAt(p []byte, off int64) (int, error) {
	if err := f.gate.Pass(); err != nil {
		return 0, err
	}
	return f.File.WriteAt(p, off)
}

// SharesMemory reports whether the file inside shares memory, whether the gate is open or not.
func (f *gatedFile) SharesMemory() bool { return SharesMemory(f.File) }

func (f *gatedFile) ShareAt(s slab.Span, off int64) (int, error) {
	if err := f.gate.Pass(); err != nil {
		return 0, err
	}
	return WriteSpanAt(f.File, s, off)
}

func (f *gatedFile) Truncate(size int64) error {
	if err := f.gate.Pass(); err != nil {
		return err
	}
	return f.File.Truncate(size)
}

func (f *gatedFile) Sync() error {
	if err := f.gate.Pass(); err != nil {
		return err
	}
	return f.File.Sync()
}

func (f *gatedFile) Size() (int64, error) {
	if err := f.gate.Pass(); err != nil {
		return 0, err
	}
	return f.File.Size()
}
