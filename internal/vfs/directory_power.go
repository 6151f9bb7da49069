package vfs

import (
	"cmp"
	"errors"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/openfiles"
)

// A treeNode is a name in a Directory that was used: a file, or a directory with
// the changes of its names that are not durable yet.
type treeNode struct {
	name    string
	in      *treeNode            // nil: it is the root, or detached
	below   map[string]*treeNode // of a directory
	pending []undo
	file    *tracked // nil: a directory
}

// A tracked file knows how much of it is durable.
type tracked struct {
	*openfiles.File
	mu     sync.Mutex
	synced int64 // length
	cuts   int   // how often it was made shorter
}

// undo says how to take back one change of a directory's names.
type undo struct {
	kind   changeKind
	number int64     // of the change, in the order of all changes
	name   string    // the name that was made or removed, or that a renaming gave
	aside  string    // path where the file that had the name before is put aside; "": none
	lost   bool      // that file could not be put aside
	was    *treeNode // what had the name before; nil: nothing
	source *treeNode // renamed: the directory that it came from
	from   string    // renamed: its name there
}

type changeKind int

const (
	made changeKind = iota
	gone
	renamed
)

// at returns the node of a name below p, and makes it if need be.
func (p *treeNode) at(name string) *treeNode {
	if name == "" || name == "." {
		return p
	}
	for base := range strings.SplitSeq(name, "/") {
		next := p.below[base]
		if next == nil {
			next = &treeNode{}
			p.put(base, next)
		}
		p = next
	}
	return p
}

func (p *treeNode) put(base string, child *treeNode) {
	if p.below == nil {
		p.below = map[string]*treeNode{}
	}
	child.name, child.in = base, p
	p.below[base] = child
}

// detach takes a name out of the tree and returns its node, or nil if the name was never used.
func (p *treeNode) detach(name string) *treeNode {
	in := p.at(path.Dir(name))
	child := in.below[path.Base(name)]
	if child != nil {
		delete(in.below, path.Base(name))
		child.in = nil
	}
	return child
}

func (p *treeNode) attach(name string, child *treeNode) {
	if child != nil {
		p.at(path.Dir(name)).put(path.Base(name), child)
	}
}

// path returns the node's path below the root.
func (p *treeNode) path() string {
	if p.in == nil {
		return ""
	}
	return filepath.Join(p.in.path(), p.name)
}

// all yields p, everything below it, and everything that pending changes have taken out of there.
func (p *treeNode) all(yield func(*treeNode)) {
	yield(p)
	for _, child := range p.below {
		child.all(yield)
	}
	for _, u := range p.pending {
		if u.was != nil {
			u.was.all(yield)
		}
	}
}

// PowerLoss discards what was not synced. Every open file is dead afterwards.
// Whoever could still write must be gone before the call.
func (d *Directory) PowerLoss() error {
	defer d.hold()()
	errs := []error{d.renew()} // before anything is lost
	type change struct {
		in *treeNode
		undo
	}
	var changes []change
	d.root.all(func(p *treeNode) {
		for _, u := range p.pending {
			changes = append(changes, change{p, u})
		}
	})
	slices.SortFunc(changes, func(a, b change) int { return cmp.Compare(b.number, a.number) }) // the newest first
	for _, c := range changes {
		errs = append(errs, d.takeBack(c.in, c.undo))
	}
	d.root.all(func(p *treeNode) {
		if p.file != nil {
			errs = append(errs, p.file.cut(filepath.Join(d.dir, p.path())))
		}
	})
	d.root = new(treeNode)
	return errors.Join(append(errs, d.forget())...)
}

// takeBack undoes one change of a name in a directory.
func (d *Directory) takeBack(in *treeNode, u undo) error {
	here := filepath.Join(d.dir, in.path(), u.name)
	var err error
	switch u.kind {
	case made:
		err = RemovePath(here)
		delete(in.below, u.name)
	case gone:
		if u.aside == "" {
			err = os.Mkdir(here, 0o755)
		}
	case renamed:
		err = rename(here, filepath.Join(d.dir, u.source.path(), u.from))
		if child := in.below[u.name]; child != nil {
			delete(in.below, u.name)
			u.source.put(u.from, child)
		}
	}
	if u.aside != "" {
		err = cmp.Or(err, rename(u.aside, here))
	}
	if u.was != nil {
		in.put(u.name, u.was)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil // a later change took it elsewhere, durably
	}
	return err
}

// cut discards what was not synced of the file at a path.
func (t *tracked) cut(at string) error {
	t.mu.Lock()
	synced := t.synced
	t.mu.Unlock()
	info, err := os.Stat(at)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil || info.Size() <= synced:
		return err
	}
	return os.Truncate(at, synced)
}

// directoryFile is an open file of a Directory.
type directoryFile struct {
	*tracked
	disk   *Directory
	name   string
	life   int64
	closed atomic.Bool
}

func (f *directoryFile) alive(op string) error {
	if f.closed.Load() || f.life != f.disk.life.Load() {
		return pathError(op, f.name, fs.ErrClosed)
	}
	return nil
}

func (f *directoryFile) ReadAt(p []byte, off int64) (int, error) {
	if err := f.alive("read"); err != nil {
		return 0, err
	}
	return f.tracked.ReadAt(p, off)
}

func (f *directoryFile) WriteAt(p []byte, off int64) (int, error) {
	if err := f.alive("write"); err != nil {
		return 0, err
	}
	return f.tracked.WriteAt(p, off)
}

// Truncate may shorten the file at once and for good, like a disk that was quick.
func (f *directoryFile) Truncate(size int64) error {
	if err := f.alive("truncate"); err != nil {
		return err
	}
	if err := f.tracked.Truncate(size); err != nil {
		return err
	}
	f.shorten(size)
	return nil
}

func (f *directoryFile) Sync() error {
	if err := f.alive("sync"); err != nil {
		return err
	}
	cuts := f.shorten(math.MaxInt64)
	size, err := f.tracked.Size()
	if err == nil {
		err = f.tracked.Sync()
	}
	if err == nil {
		f.durable(size, cuts)
	}
	return err
}

func (f *directoryFile) Size() (int64, error) {
	if err := f.alive("size"); err != nil {
		return 0, err
	}
	return f.tracked.Size()
}

func (f *directoryFile) Close() error {
	if f.closed.Swap(true) {
		return pathError("close", f.name, fs.ErrClosed)
	}
	return f.tracked.Close()
}

// shorten notes that the file is no longer than size, unless that is
// math.MaxInt64. It returns how often the file was made shorter so far.
func (t *tracked) shorten(size int64) (cuts int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if size != math.MaxInt64 {
		t.synced = min(t.synced, size)
		t.cuts++
	}
	return t.cuts
}

// durable notes that the file was synced when it was size bytes long. If the file was made
// shorter meanwhile it notes nothing, because nobody knows which bytes the sync still covered.
func (t *tracked) durable(size int64, cuts int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.cuts == cuts {
		t.synced = max(t.synced, size)
	}
}
