package mirror

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// A kind says what a copy has for an original.
type kind int

const (
	directory  kind = iota
	copiedFile      // with the content from the start of the search
	symlink         // the user's own symbolic link, which leads into the copy
	hardLink        // to a file beyond the limits; Node would resolve a symbolic link, and then work among the originals
	reference       // a symbolic link to an original that cannot be copied, such as a socket
	omitted
)

// A node is a file or a directory of the user.
type node struct {
	path     string // absolute; only its last element can be a symbolic link
	index    int    // in the tree's nodes
	kind     kind
	mode     fs.FileMode
	size     int64
	modified time.Time
	parent   *node

	children map[string]*node // of a directory
	selected bool             // it is mirrored with everything in it, and not only as the way to another node
	written  bool             // a template or a result is in the directory
	target   string           // of a symlink
	offset   int64            // of a copiedFile in the contents
}

// A tree is the part of the file system that has been looked up.
type tree struct {
	nodes   []*node // the first is "/"
	scratch string  // the directory of the copies, which is never mirrored
}

func newTree(scratch string) *tree {
	top := &node{path: "/", mode: 0o700, modified: time.Unix(0, 0), children: map[string]*node{}}
	top.parent = top
	return &tree{nodes: []*node{top}, scratch: scratch}
}

// kernelDirs have content that depends on the process that reads it.
var kernelDirs = []string{"/proc", "/sys", "/dev/fd"}

// child adds an entry of a directory to the tree. It returns nil if there is none.
func (t *tree) child(dir *node, name string) *node {
	if n := dir.children[name]; n != nil || dir.kind != directory {
		return n
	}
	path := filepath.Join(dir.path, name)
	info, err := os.Lstat(path)
	if err != nil || path == t.scratch {
		return nil
	}
	n := &node{path: path, index: len(t.nodes), mode: info.Mode().Perm(), size: info.Size(), modified: info.ModTime(), parent: dir}
	switch {
	case info.IsDir() && !slices.Contains(kernelDirs, path):
		n.kind, n.children = directory, map[string]*node{}
	case info.Mode().IsRegular():
		n.kind = copiedFile
	case info.Mode().Type() == fs.ModeSymlink:
		n.kind = symlink
		if n.target, err = os.Readlink(path); err != nil {
			return nil
		}
		if !filepath.IsAbs(n.target) && !filepath.IsLocal("."+dir.path+"/"+n.target) { // ".." stops at "/", but not at a copy's top
			n.target = filepath.Join(dir.path, n.target)
		}
	default:
		n.kind = reference
	}
	dir.children[name] = n
	t.nodes = append(t.nodes, n)
	return n
}

// maxLinkDepth is how many symbolic links Linux follows in one path.
const maxLinkDepth = 40

// lookup follows a path from a directory as the kernel does, and adds the directories and links on its way to the tree.
// It returns nil if the path leads to nothing.
func (t *tree) lookup(dir *node, path string) *node {
	links := 0
	var follow func(*node, string) *node
	follow = func(n *node, path string) *node {
		if filepath.IsAbs(path) {
			n = t.nodes[0]
		}
		for name := range strings.SplitSeq(path, "/") {
			switch name {
			case "", ".":
			case "..":
				n = n.parent
			default:
				n = t.child(n, name)
			}
			if n != nil && n.kind == symlink {
				links++
				if links > maxLinkDepth {
					return nil
				}
				n = follow(n.parent, n.target)
			}
			if n == nil {
				return nil
			}
		}
		return n
	}
	return follow(dir, path)
}

// omit keeps a file out of the copies, and keeps its directory. It returns the file's absolute path, or "" if the copies
// do not have that directory.
func (t *tree) omit(from *node, path string) string {
	parent, name := filepath.Split(path)
	dir := t.lookup(from, parent)
	if dir == nil || dir.kind != directory {
		return ""
	}
	dir.written = true
	if n := t.child(dir, name); n != nil && n.kind != directory {
		n.kind = omitted
	}
	return filepath.Join(dir.path, name)
}

func (n *node) name() string { return filepath.Base(n.path) }

// contains reports whether other is n or is below it.
func (n *node) contains(other *node) bool {
	return n.path == "/" || strings.HasPrefix(other.path+"/", n.path+"/")
}
