package mirror

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// A stamp changes whenever a file or the list of a directory's entries does. It is zero if nothing has the path.
//
// A program cannot set the time of the last change, but that time may be coarse. A write within the same tick still
// shows, because a copy has the older modification time of its original.
type stamp struct {
	inode                   uint64
	mode                    int
	isDir                   bool
	size, modified, changed int64
	accessed                int64
}

// matches reports whether the stamps differ at most in the time of the last access.
func (s stamp) matches(other stamp) bool {
	s.accessed = other.accessed
	return s == other
}

// restore makes a node of the copy equal to its original. mayExist is false in a directory that it has just made.
// It checks each directory before its entries, so it never follows a link that a program has left.
func (c *Copy) restore(ctx context.Context, n *node, mayExist bool) error {
	if err := ctx.Err(); err != nil || n.kind == omitted {
		return err
	}
	path := c.top
	if n.parent != n {
		path += n.path
	}
	var found stamp
	if mayExist {
		found = stampOf(path)
	}
	if n.kind == directory {
		return c.restoreDir(ctx, n, path, found)
	}
	if found != (stamp{}) {
		if c.isUnchanged(n, path, found) {
			return nil
		}
		if err := removeAll(path); err != nil {
			return err
		}
	}
	if err := c.create(n, path); err != nil {
		return err
	}
	c.stamps[n.index] = stampOf(path)
	return nil
}

// isUnchanged reports whether a file or a link is as create has made it.
func (c *Copy) isUnchanged(n *node, path string, found stamp) bool {
	want := c.stamps[n.index]
	if n.kind == hardLink { // each further link changes that time
		want.changed = found.changed
	}
	if !found.matches(want) {
		return false
	}
	// On tmpfs, a write through mmap changes only the time of the last access.
	return n.kind != copiedFile || found.accessed == want.accessed || c.hasOriginalContent(n, path)
}

func (c *Copy) hasOriginalContent(n *node, path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	half := int64(len(c.buffer) / 2)
	for at := int64(0); at < n.size; at += half {
		size := min(half, n.size-at)
		got, want := c.buffer[:size], c.buffer[half:half+size]
		_, copyErr := f.ReadAt(got, at)
		_, originalErr := c.mirror.contents.ReadAt(want, n.offset+at)
		if copyErr != nil || originalErr != nil || !bytes.Equal(got, want) {
			return false
		}
	}
	return true
}

func (c *Copy) restoreDir(ctx context.Context, n *node, path string, found stamp) error {
	if !found.isDir || !found.matches(c.stamps[n.index]) {
		if err := prepareDir(n, path, found); err != nil {
			return err
		}
	}
	for _, child := range n.children {
		if err := c.restore(ctx, child, found.isDir); err != nil {
			return err
		}
	}
	if found.isDir && stampOf(path).matches(c.stamps[n.index]) {
		return nil
	}
	if err := os.Chtimes(path, time.Time{}, n.modified); err != nil {
		return err
	}
	c.stamps[n.index] = stampOf(path)
	return nil
}

// prepareDir makes a directory, or removes the entries that a run has added to it. The directory is always writable, so
// that a program in a read-only project can have results.
func prepareDir(n *node, path string, found stamp) error {
	if !found.isDir {
		if found != (stamp{}) {
			_ = os.Remove(path) // Mkdir reports a failure
		}
		if err := os.Mkdir(path, 0o700); err != nil {
			return err
		}
	}
	if err := os.Chmod(path, n.mode|0o700); err != nil || !found.isDir {
		return err
	}
	entries, err := os.ReadDir(path)
	for _, entry := range entries {
		if child := n.children[entry.Name()]; child == nil || child.kind == omitted {
			err = cmp.Or(err, removeAll(filepath.Join(path, entry.Name())))
		}
	}
	return err
}

// create makes a file or a link.
func (c *Copy) create(n *node, path string) error {
	switch {
	case n.kind == copiedFile:
		return c.copyFile(n, path)
	case n.kind == symlink && filepath.IsAbs(n.target):
		return os.Symlink(c.top+n.target, path)
	case n.kind == symlink:
		return os.Symlink(n.target, path)
	case n.kind == hardLink && os.Link(n.path, path) == nil: // it fails between two file systems
		return nil
	}
	return os.Symlink(n.path, path)
}

// copyFile keeps the modification time, on which make and Python's compiled modules depend.
func (c *Copy) copyFile(n *node, path string) error {
	var content io.Reader = io.NewSectionReader(c.mirror.contents, n.offset, n.size)
	if holdsPaths(n) {
		text, err := io.ReadAll(content)
		if err != nil {
			return err
		}
		content = bytes.NewReader(c.relocateFile(n, text))
	}
	if err := c.writeFile(path, n.mode, content); err != nil {
		return err
	}
	return os.Chtimes(path, time.Now().Add(-time.Minute), n.modified) // an access within the same tick must show
}

// writeFile fails if the path exists, so it cannot write through a link.
func (c *Copy) writeFile(path string, mode fs.FileMode, content io.Reader) error {
	if mode&0o111 != 0 {
		// A child that is being started would hold the open file for a moment, during which nothing can execute it.
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	// O_NONBLOCK means nothing for a regular file, but saves package os four system calls.
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL|nonBlocking, mode)
	if err != nil {
		return err
	}
	_, err = io.CopyBuffer(struct{ io.Writer }{f}, content, c.buffer) // the file's ReadFrom would allocate a buffer
	return cmp.Or(err, f.Close())
}

// removeAll also removes read-only directories. It leaves the modes of files alone, which may be links to originals.
func removeAll(path string) error {
	if os.RemoveAll(path) == nil {
		return nil
	}
	_ = filepath.WalkDir(path, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			_ = os.Chmod(path, 0o700)
		}
		return nil
	})
	return os.RemoveAll(path)
}
