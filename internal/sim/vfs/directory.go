package vfs

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/base/openfiles"
)

// A Directory is a disk in a directory of the real machine. Like Mem, it can simulate a power loss. It tracks the
// length of each file at its last sync, and which names have changed since the last SyncDir. A power loss
// truncates the files to that length and undoes the changes. It always simulates
// the worst case: nothing that was not synced survives, except for bytes written over synced ones.
//
// What a Directory finds when it is mounted counts as synced. So a Directory that
// is mounted again after a crash of the process has lost nothing. If the machine
// itself lost power meanwhile, Session shows that by the kernel's boot id.
//
// A Directory needs a backup directory on the same file system. That holds the suffix of the disk's boot id, and hard
// links to removed or replaced files until the change is durable. A Directory is safe for concurrent use. Its lock is
// a one-slot channel, and is never held while a file is written or synced.
//
// A file that is open may be closed for a while and opened again, by the name that it has then: see
// package openfiles.
type Directory struct {
	osFS
	backupDir string
	files     *openfiles.Cache

	generation   atomic.Int64 // number of power losses and wipes; files opened in an earlier generation are unusable
	bootIDSuffix atomic.Pointer[string]

	lock    chan struct{} // guards what follows
	root    *treeNode
	changes int64 // number of changes of names so far
	backups int64 // number of backup links created so far
}

// These are the names of the files in the backup directory.
const (
	bootIDSuffixFile = "session"
	backupPrefix     = "gone-" // begins the name of each link to a removed or replaced file
)

// NewDirectory returns the disk that is stored in dir, with backupDir as its backup
// directory. It touches neither of them. Mount must be called before anything else.
func NewDirectory(dir, backupDir string, files *openfiles.Cache) *Directory {
	d := &Directory{osFS: osFS{dir, bootID()}, backupDir: backupDir, files: files, lock: make(chan struct{}, 1), root: new(treeNode)}
	d.bootIDSuffix.Store(new(string))
	return d
}

// Mount creates the directories if they are missing, and deletes the backups
// that an earlier process has left.
func (d *Directory) Mount() error {
	for _, dir := range []string{d.dir, d.backupDir} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
	}
	text, err := os.ReadFile(filepath.Join(d.backupDir, bootIDSuffixFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	bootIDSuffix := strings.TrimSpace(string(text))
	d.bootIDSuffix.Store(&bootIDSuffix)
	return d.removeBackups()
}

// Session returns the disk's boot id, which changes with PowerLoss, Wipe and the machine's own restarts. On systems
// that do not report their restarts it changes with every process. It is "" if the kernel's boot id cannot be read.
func (d *Directory) Session() string {
	if d.bootID == "" {
		return ""
	}
	return d.bootID + *d.bootIDSuffix.Load()
}

// NameRules returns the rules of the file system that the mounted directory is on.
func (d *Directory) NameRules() NameRules { return nameRulesAt(d.dir) }

// acquire takes d.lock until release is called.
func (d *Directory) acquire() (release func()) {
	d.lock <- struct{}{}
	return func() { <-d.lock }
}

// Open opens an existing file.
func (d *Directory) Open(name string) (File, error) { return d.handle("open", name, os.O_RDWR) }

// Create creates a file, or empties an existing one.
func (d *Directory) Create(name string) (File, error) {
	f, err := d.handle("create", name, os.O_RDWR|os.O_CREATE|os.O_EXCL)
	if !errors.Is(err, fs.ErrExist) {
		return f, err
	}
	if f, err = d.handle("create", name, os.O_RDWR); err != nil {
		return nil, err
	}
	if err := f.Truncate(0); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// handle opens a file, after creating it if flag says so.
func (d *Directory) handle(op, name string, flag int) (File, error) {
	at, err := d.path(op, name)
	if err != nil {
		return nil, err
	}
	f := &directoryFile{disk: d, name: name}
	var file *os.File
	err = d.files.Try(func() (err error) {
		defer d.acquire()()
		if file, err = os.OpenFile(at, flag, 0o644); err != nil {
			return err
		}
		if flag&os.O_CREATE != 0 {
			d.recordChange(name, undo{kind: created})
		}
		size, err := osFile{file}.Size()
		if err != nil {
			file.Close()
			return err
		}
		f.trackedFile, f.generation = d.track(name, size), d.generation.Load()
		return nil
	})
	if err != nil {
		return nil, err
	}
	f.Add(file)
	return f, nil
}

// track returns the trackedFile for a name. A file that is seen for the first time counts as synced up
// to size. The caller holds d.lock.
func (d *Directory) track(name string, size int64) *trackedFile {
	p := d.root.at(name)
	if p.file == nil {
		p.file = &trackedFile{synced: size, File: d.files.NewFile(func() (*os.File, error) {
			defer d.acquire()()
			return os.OpenFile(filepath.Join(d.dir, p.path()), os.O_RDWR, 0)
		})}
	}
	return p.file
}

// MkdirAll creates a directory and those above it, where they are missing.
func (d *Directory) MkdirAll(name string) error {
	defer d.acquire()()
	names, err := splitPath("mkdir", name)
	if err != nil {
		return err
	}
	for i := range names {
		part := path.Join(names[:i+1]...)
		at := filepath.Join(d.dir, filepath.FromSlash(part))
		if info, err := os.Stat(at); err == nil && info.IsDir() {
			continue
		}
		if err := os.Mkdir(at, 0o755); err != nil {
			return err
		}
		d.recordChange(part, undo{kind: created})
	}
	return nil
}

// Remove removes a file or an empty directory.
func (d *Directory) Remove(name string) error {
	return d.files.Try(func() error { return d.remove(name) })
}

func (d *Directory) remove(name string) error {
	defer d.acquire()()
	at, err := d.path("remove", name)
	if err != nil {
		return err
	}
	if at == d.dir {
		return pathError("remove", name, fs.ErrInvalid)
	}
	u := undo{kind: removed}
	info, err := os.Lstat(at)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		if err := d.backUp(at, name, info.Size(), &u); err != nil {
			return err
		}
	}
	if err := remove(at); err != nil {
		d.discardUndo(u)
		return err
	}
	u.previous = d.root.detach(name)
	d.recordChange(name, u)
	return nil
}

// Rename gives a file or directory another name, atomically.
func (d *Directory) Rename(from, to string) error {
	return d.files.Try(func() error { return d.rename(from, to) })
}

func (d *Directory) rename(from, to string) error {
	defer d.acquire()()
	u := undo{kind: renamed, from: from}
	if target, err := d.path("rename", to); err == nil && from != to && d.exists(from) {
		if info, err := os.Lstat(target); err == nil && !info.IsDir() {
			if err := d.backUp(target, to, info.Size(), &u); err != nil {
				return err
			}
		}
	}
	if err := d.osFS.Rename(from, to); err != nil || from == to {
		d.discardUndo(u)
		return err
	}
	u.previous = d.root.detach(to)
	u.source = d.root.at(path.Dir(from))
	u.from = path.Base(from)
	moved := d.root.detach(from)
	d.recordChange(to, u)
	d.root.attach(to, moved)
	return nil
}

func (d *Directory) exists(name string) bool {
	at, err := d.path("look for", name)
	if err == nil {
		_, err = os.Lstat(at)
	}
	return err == nil
}

// List returns the names in a directory.
func (d *Directory) List(name string) (names []string, err error) {
	err = d.files.Try(func() error {
		names, err = d.osFS.List(name)
		return err
	})
	return names, err
}

// SyncDir makes the names in a directory durable.
func (d *Directory) SyncDir(name string) error {
	release := d.acquire()
	p, upTo := d.root.at(name), d.changes
	release()
	if err := d.files.Try(func() error { return d.osFS.SyncDir(name) }); err != nil {
		return err
	}
	defer d.acquire()()
	d.forgetUndo(p, upTo)
	return nil
}

// forgetUndo discards the undo records of a directory's name changes, up to the change numbered upTo.
func (d *Directory) forgetUndo(p *treeNode, upTo int64) {
	n := 0
	for n < len(p.pending) && p.pending[n].number <= upTo {
		d.discardUndo(p.pending[n])
		n++
	}
	p.pending = append([]undo(nil), p.pending[n:]...)
}

// recordChange records how to undo the change that was just made to name. The caller holds d.lock.
func (d *Directory) recordChange(name string, u undo) {
	d.changes++
	u.number, u.name = d.changes, path.Base(name)
	in := d.root.at(path.Dir(name))
	in.pending = append(in.pending, u)
	if u.backupFailed {
		d.forgetUndo(in, d.changes) // the change cannot be undone, so it and those before it count as durable
	}
}

// backUp links a file into the backup directory before its name is removed or given to another file.
func (d *Directory) backUp(at, name string, size int64, u *undo) error {
	if err := d.track(name, size).Unlink(func() (*os.File, error) { return os.OpenFile(at, os.O_RDWR, 0) }); err != nil {
		return err
	}
	d.backups++
	u.backupPath = filepath.Join(d.backupDir, fmt.Sprint(backupPrefix, d.backups))
	if os.Link(at, u.backupPath) != nil {
		u.backupPath, u.backupFailed = "", true
	}
	return nil
}

// discardUndo deletes the backups of a change that will no longer be undone.
func (d *Directory) discardUndo(u undo) {
	if u.backupPath != "" {
		_ = remove(u.backupPath) // the next Mount removes a file that stays
	}
	if u.previous != nil {
		d.forgetUndo(u.previous, d.changes)
	}
}

// removeBackups deletes all backups of removed or replaced files.
func (d *Directory) removeBackups() error {
	entries, err := os.ReadDir(d.backupDir)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), backupPrefix) {
			err = cmp.Or(err, remove(filepath.Join(d.backupDir, e.Name())))
		}
	}
	return err
}

// changeBootID gives the disk a new boot id (see Session), stores it durably, and makes all open files unusable.
func (d *Directory) changeBootID() error {
	bootIDSuffix := "." + rand.Text()
	d.bootIDSuffix.Store(&bootIDSuffix)
	d.generation.Add(1)
	return WriteFileSynced(osFS{dir: d.backupDir}, bootIDSuffixFile, []byte(bootIDSuffix+"\n"))
}

// Wipe deletes everything, like a new disk.
func (d *Directory) Wipe() error {
	defer d.acquire()()
	err := d.changeBootID()
	d.root = new(treeNode)
	names, e := d.List(".")
	err = cmp.Or(err, e)
	for _, name := range names {
		err = cmp.Or(err, RemovePath(filepath.Join(d.dir, name)))
	}
	return cmp.Or(err, d.removeBackups())
}
