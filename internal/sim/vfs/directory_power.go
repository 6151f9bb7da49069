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

	"github.com/brokersim/brokersim/internal/base/openfiles"
)

// A treeNode represents a name that has been used in a Directory. It is a file, or a directory with
// the undo records of its name changes that are not durable yet.
type treeNode struct {
	name     string
	parent   *treeNode            // nil: it is the root, or detached
	children map[string]*treeNode // of a directory
	pending  []undo
	file     *trackedFile // nil: a directory
}

// A trackedFile records how much of a file is durable.
type trackedFile struct {
	*openfiles.File
	mu          sync.Mutex
	synced      int64 // the durable length
	truncations int   // how often the file was truncated
}

// An undo records how to revert one change of a directory's names.
type undo struct {
	kind         changeKind
	number       int64     // of the change, in the order of all changes
	name         string    // the name that was made or removed, or that a renaming gave
	backupPath   string    // the backup of the file that had the name before; "": none
	backupFailed bool      // that backup could not be created
	previous     *treeNode // what had the name before; nil: nothing
	source       *treeNode // renamed: the directory that it came from
	from         string    // renamed: its name there
}

type changeKind int

const (
	created changeKind = iota
	removed
	renamed
)

// at returns the node of a name below n, and makes it if need be.
func (n *treeNode) at(name string) *treeNode {
	if name == "" || name == "." {
		return n
	}
	for base := range strings.SplitSeq(name, "/") {
		next := n.children[base]
		if next == nil {
			next = &treeNode{}
			n.put(base, next)
		}
		n = next
	}
	return n
}

func (n *treeNode) put(base string, child *treeNode) {
	if n.children == nil {
		n.children = map[string]*treeNode{}
	}
	child.name, child.parent = base, n
	n.children[base] = child
}

// detach takes a name out of the tree and returns its node, or nil if the name was never used.
func (n *treeNode) detach(name string) *treeNode {
	in := n.at(path.Dir(name))
	child := in.children[path.Base(name)]
	if child != nil {
		delete(in.children, path.Base(name))
		child.parent = nil
	}
	return child
}

func (n *treeNode) attach(name string, child *treeNode) {
	if child != nil {
		n.at(path.Dir(name)).put(path.Base(name), child)
	}
}

// path returns the node's path below the root.
func (n *treeNode) path() string {
	if n.parent == nil {
		return ""
	}
	return filepath.Join(n.parent.path(), n.name)
}

// all yields n, its descendants, and the nodes that pending changes have removed from them.
func (n *treeNode) all(yield func(*treeNode)) {
	yield(n)
	for _, child := range n.children {
		child.all(yield)
	}
	for _, u := range n.pending {
		if u.previous != nil {
			u.previous.all(yield)
		}
	}
}

// PowerLoss discards what was not synced, and makes every open file unusable.
// All goroutines that could still write must have ended before the call.
func (d *Directory) PowerLoss() error {
	defer d.acquire()()
	errs := []error{d.changeBootID()} // before anything is lost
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
		errs = append(errs, d.undoChange(c.in, c.undo))
	}
	d.root.all(func(p *treeNode) {
		if p.file != nil {
			errs = append(errs, p.file.truncateToSynced(filepath.Join(d.dir, p.path())))
		}
	})
	d.root = new(treeNode)
	return errors.Join(append(errs, d.removeBackups())...)
}

// undoChange reverts one change of a name in a directory.
func (d *Directory) undoChange(in *treeNode, u undo) error {
	here := filepath.Join(d.dir, in.path(), u.name)
	var err error
	switch u.kind {
	case created:
		err = RemovePath(here)
		delete(in.children, u.name)
	case removed:
		if u.backupPath == "" {
			err = os.Mkdir(here, 0o755)
		}
	case renamed:
		err = rename(here, filepath.Join(d.dir, u.source.path(), u.from))
		if child := in.children[u.name]; child != nil {
			delete(in.children, u.name)
			u.source.put(u.from, child)
		}
	}
	if u.backupPath != "" {
		err = cmp.Or(err, rename(u.backupPath, here))
	}
	if u.previous != nil {
		in.put(u.name, u.previous)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil // a later change has durably moved or removed the file
	}
	return err
}

// truncateToSynced discards the unsynced tail of the file, whose current path is at.
func (t *trackedFile) truncateToSynced(at string) error {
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
	*trackedFile
	disk       *Directory
	name       string
	generation int64
	closed     atomic.Bool
}

func (f *directoryFile) checkOpen(op string) error {
	if f.closed.Load() || f.generation != f.disk.generation.Load() {
		return pathError(op, f.name, fs.ErrClosed)
	}
	return nil
}

func (f *directoryFile) ReadAt(p []byte, off int64) (int, error) {
	if err := f.checkOpen("read"); err != nil {
		return 0, err
	}
	return f.trackedFile.ReadAt(p, off)
}

func (f *directoryFile) WriteAt(p []byte, off int64) (int, error) {
	if err := f.checkOpen("write"); err != nil {
		return 0, err
	}
	return f.trackedFile.WriteAt(p, off)
}

// Truncate treats a shorter length as durable at once, which a real disk may also do.
func (f *directoryFile) Truncate(size int64) error {
	if err := f.checkOpen("truncate"); err != nil {
		return err
	}
	if err := f.trackedFile.Truncate(size); err != nil {
		return err
	}
	f.recordTruncate(size)
	return nil
}

func (f *directoryFile) Sync() error {
	if err := f.checkOpen("sync"); err != nil {
		return err
	}
	truncations := f.recordTruncate(math.MaxInt64)
	size, err := f.trackedFile.Size()
	if err == nil {
		err = f.trackedFile.Sync()
	}
	if err == nil {
		f.recordSync(size, truncations)
	}
	return err
}

func (f *directoryFile) Size() (int64, error) {
	if err := f.checkOpen("size"); err != nil {
		return 0, err
	}
	return f.trackedFile.Size()
}

func (f *directoryFile) Close() error {
	if f.closed.Swap(true) {
		return pathError("close", f.name, fs.ErrClosed)
	}
	return f.trackedFile.Close()
}

// recordTruncate records that the file was truncated to size, and returns the number of truncations so far.
// With math.MaxInt64, it only returns that number.
func (t *trackedFile) recordTruncate(size int64) (truncations int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if size != math.MaxInt64 {
		t.synced = min(t.synced, size)
		t.truncations++
	}
	return t.truncations
}

// recordSync records that the file was synced when it was size bytes long. If the file was truncated
// meanwhile it records nothing, because it is unknown which bytes the sync covered.
func (t *trackedFile) recordSync(size int64, truncations int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.truncations == truncations {
		t.synced = max(t.synced, size)
	}
}
