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

	"github.com/brokersim/brokersim/internal/openfiles"
)

// A Directory is a disk in a directory of the real machine. Like Mem it can lose power, while the
// machine runs on. It knows how long each file was at its last sync and which names have changed
// since the last SyncDir. A power loss cuts the files back and undoes the changes. It always takes
// the worst case: nothing that was not synced survives, except for bytes written over synced ones.
//
// What a Directory finds when it is mounted counts as synced. So a Directory that
// is mounted again after a crash of the process has lost nothing. If the machine
// itself lost power meanwhile, Session shows that by the kernel's boot id.
//
// A Directory needs a second directory on the same file system, for the session, and for
// files that were removed or replaced, until that is durable. It is safe for concurrent
// use. Its lock is a slot, and is never held while a file is written or synced.
//
// A file that is open may be closed for a while and opened again, by the name that it has then: see
// package openfiles.
type Directory struct {
	osFS
	aside string
	files *openfiles.Cache

	life    atomic.Int64 // number of power losses and wipes: open files of an earlier life are dead
	renewed atomic.Pointer[string]

	slot    chan struct{} // guards what follows
	root    *treeNode
	changes int64 // number of changes of names so far
	asides  int64 // number of files put aside so far
}

// What the second directory holds.
const (
	sessionFile = "session"
	keptPrefix  = "gone-" // of the files that were put aside
)

// NewDirectory returns the disk that is the directory dir, with aside as its second
// directory. It touches neither of them. Mount must be called before anything else.
func NewDirectory(dir, aside string, files *openfiles.Cache) *Directory {
	d := &Directory{osFS: osFS{dir, bootID()}, aside: aside, files: files, slot: make(chan struct{}, 1), root: new(treeNode)}
	d.renewed.Store(new(string))
	return d
}

// Mount creates the directories where they are missing, and deletes the files
// that an earlier process had put aside.
func (d *Directory) Mount() error {
	for _, dir := range []string{d.dir, d.aside} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
	}
	text, err := os.ReadFile(filepath.Join(d.aside, sessionFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	renewed := strings.TrimSpace(string(text))
	d.renewed.Store(&renewed)
	return d.forget()
}

// Session changes with PowerLoss, Wipe and the machine's own restarts. On systems that do not
// report their restarts it changes with every process. It is "" if the boot id cannot be read.
func (d *Directory) Session() string {
	if d.session == "" {
		return ""
	}
	return d.session + *d.renewed.Load()
}

// NameRules returns the rules of the file system that the mounted directory is on.
func (d *Directory) NameRules() NameRules { return nameRulesAt(d.dir) }

// hold takes the slot until release is called.
func (d *Directory) hold() (release func()) {
	d.slot <- struct{}{}
	return func() { <-d.slot }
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
		defer d.hold()()
		if file, err = os.OpenFile(at, flag, 0o644); err != nil {
			return err
		}
		if flag&os.O_CREATE != 0 {
			d.changed(name, undo{kind: made})
		}
		size, err := osFile{file}.Size()
		if err != nil {
			file.Close()
			return err
		}
		f.tracked, f.life = d.track(name, size), d.life.Load()
		return nil
	})
	if err != nil {
		return nil, err
	}
	f.Add(file)
	return f, nil
}

// track returns what is known of a file of that size. If it has not been used yet, all of it counts as
// synced. The caller holds the slot.
func (d *Directory) track(name string, size int64) *tracked {
	p := d.root.at(name)
	if p.file == nil {
		p.file = &tracked{synced: size, File: d.files.NewFile(func() (*os.File, error) {
			defer d.hold()()
			return os.OpenFile(filepath.Join(d.dir, p.path()), os.O_RDWR, 0)
		})}
	}
	return p.file
}

// MkdirAll creates a directory and those above it, where they are missing.
func (d *Directory) MkdirAll(name string) error {
	defer d.hold()()
	names, err := split("mkdir", name)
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
		d.changed(part, undo{kind: made})
	}
	return nil
}

// Remove removes a file or an empty directory.
func (d *Directory) Remove(name string) error {
	return d.files.Try(func() error { return d.remove(name) })
}

func (d *Directory) remove(name string) error {
	defer d.hold()()
	at, err := d.path("remove", name)
	if err != nil {
		return err
	}
	if at == d.dir {
		return pathError("remove", name, fs.ErrInvalid)
	}
	u := undo{kind: gone}
	info, err := os.Lstat(at)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		if err := d.putAside(at, name, info.Size(), &u); err != nil {
			return err
		}
	}
	if err := remove(at); err != nil {
		d.drop(u)
		return err
	}
	u.was = d.root.detach(name)
	d.changed(name, u)
	return nil
}

// Rename gives a file or directory another name, atomically.
func (d *Directory) Rename(from, to string) error {
	return d.files.Try(func() error { return d.rename(from, to) })
}

func (d *Directory) rename(from, to string) error {
	defer d.hold()()
	u := undo{kind: renamed, from: from}
	if target, err := d.path("rename", to); err == nil && from != to && d.exists(from) {
		if info, err := os.Lstat(target); err == nil && !info.IsDir() {
			if err := d.putAside(target, to, info.Size(), &u); err != nil {
				return err
			}
		}
	}
	if err := d.osFS.Rename(from, to); err != nil || from == to {
		d.drop(u)
		return err
	}
	u.was = d.root.detach(to)
	u.source = d.root.at(path.Dir(from))
	u.from = path.Base(from)
	moved := d.root.detach(from)
	d.changed(to, u)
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
	release := d.hold()
	p, upTo := d.root.at(name), d.changes
	release()
	if err := d.files.Try(func() error { return d.osFS.SyncDir(name) }); err != nil {
		return err
	}
	defer d.hold()()
	d.forgetUndo(p, upTo)
	return nil
}

// forgetUndo forgets how to undo the changes of a directory's names up to the one numbered upTo.
func (d *Directory) forgetUndo(p *treeNode, upTo int64) {
	n := 0
	for n < len(p.pending) && p.pending[n].number <= upTo {
		d.drop(p.pending[n])
		n++
	}
	p.pending = append([]undo(nil), p.pending[n:]...)
}

// changed remembers how to undo what just happened to name. The caller holds the slot.
func (d *Directory) changed(name string, u undo) {
	d.changes++
	u.number, u.name = d.changes, path.Base(name)
	in := d.root.at(path.Dir(name))
	in.pending = append(in.pending, u)
	if u.lost {
		d.forgetUndo(in, d.changes) // the change cannot be undone, so it and those before it count as durable
	}
}

// putAside puts the file at a path aside before its name is removed or given to another file.
func (d *Directory) putAside(at, name string, size int64, u *undo) error {
	if err := d.track(name, size).Unlink(func() (*os.File, error) { return os.OpenFile(at, os.O_RDWR, 0) }); err != nil {
		return err
	}
	d.asides++
	u.aside = filepath.Join(d.aside, fmt.Sprint(keptPrefix, d.asides))
	if os.Link(at, u.aside) != nil {
		u.aside, u.lost = "", true
	}
	return nil
}

// drop lets go of what a change had put aside, when the change will not be undone any more.
func (d *Directory) drop(u undo) {
	if u.aside != "" {
		_ = remove(u.aside) // the next Mount removes a file that stays
	}
	if u.was != nil {
		d.forgetUndo(u.was, d.changes)
	}
}

// forget deletes every file that was put aside.
func (d *Directory) forget() error {
	entries, err := os.ReadDir(d.aside)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), keptPrefix) {
			err = cmp.Or(err, remove(filepath.Join(d.aside, e.Name())))
		}
	}
	return err
}

// renew begins a new session, durably.
func (d *Directory) renew() error {
	renewed := "." + rand.Text()
	d.renewed.Store(&renewed)
	d.life.Add(1)
	return WriteFileSynced(osFS{dir: d.aside}, sessionFile, []byte(renewed+"\n"))
}

// Wipe deletes everything, like a new disk.
func (d *Directory) Wipe() error {
	defer d.hold()()
	err := d.renew()
	d.root = new(treeNode)
	names, e := d.List(".")
	err = cmp.Or(err, e)
	for _, name := range names {
		err = cmp.Or(err, RemovePath(filepath.Join(d.dir, name)))
	}
	return cmp.Or(err, d.forget())
}
