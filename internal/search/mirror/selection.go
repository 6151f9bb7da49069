package mirror

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// maxEntries bounds the memory and the time for a directory such as the user's home. Deeper directories are linked.
const maxEntries = 500_000

// A selection decides which originals are mirrored.
type selection struct {
	*tree
	limits   limits
	here     *node           // the current directory
	pointers []*node         // the selected links and files of Git, whose targets may not be selected yet
	unread   []*node         // the directories beyond the limit of entries
	tooLarge map[string]bool // the directories that addIfSmall has rejected
}

// selectAll selects the root, what the commands name, and what links lead to.
func (s *selection) selectAll(ctx context.Context, cfg Config, wd string) error {
	s.here = s.lookup(nil, wd)
	if _, err := os.ReadDir(wd); err != nil || s.here == nil {
		return fmt.Errorf("cannot read %s, whose files the program gets; start the search in the program's own directory", wd)
	}
	root := s.lookup(s.here, cfg.Root)
	if root == nil || !root.contains(s.here) {
		return fmt.Errorf(`--root %.200q is not the current directory or one above it; name the top of the project, such as ".."`, cfg.Root)
	}
	s.add(ctx, s.here)
	s.add(ctx, root)
	if cfg.Root == "" {
		s.addProject(ctx)
	}
	texts := slices.Concat(cfg.Command, cfg.Scripts)
	for _, variable := range os.Environ() {
		if _, rest, found := strings.Cut(variable, wd+"/.."); found { // as after DB=$PWD/../shop.db, which is relocated
			texts = append(texts, ".."+rest)
		}
	}
	for _, text := range texts {
		for _, path := range parentPaths(text) {
			s.addParentPath(ctx, path)
		}
	}
	for i := 0; i < len(s.pointers); i++ { // a target may have further pointers
		s.addTarget(ctx, s.pointers[i])
	}
	return ctx.Err()
}

// add selects a node with everything in it, level by level. A directory that cannot be read stays empty.
func (s *selection) add(ctx context.Context, top *node) {
	for queue := []*node{top}; len(queue) > 0 && ctx.Err() == nil; queue = queue[1:] {
		n := queue[0]
		if n == nil || n.selected {
			continue
		}
		n.selected = true
		switch {
		case n.kind == symlink || n.kind == copiedFile && gitPointer(n):
			s.pointers = append(s.pointers, n)
		case n.kind == directory && len(s.nodes) >= s.limits.entries:
			s.unread = append(s.unread, n)
		case n.kind == directory:
			entries, _ := os.ReadDir(n.path)
			for _, entry := range entries {
				queue = append(queue, s.child(n, entry.Name()))
			}
		}
	}
}

// addIfSmall selects a directory that the program may not need, unless it would add more than the limits of a copy.
func (s *selection) addIfSmall(ctx context.Context, dir *node) {
	if dir == nil || dir.selected || s.tooLarge[dir.path] || isGeneral(dir.path) {
		return
	}
	files, bytes := 0, int64(0)
	err := filepath.WalkDir(dir.path, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == s.here.path {
			return fs.SkipDir
		}
		if info, err := entry.Info(); err == nil && !info.IsDir() {
			files, bytes = files+1, bytes+info.Size()
		}
		if files > s.limits.files || bytes > s.limits.bytes {
			return errors.New("the directory is too large")
		}
		return ctx.Err()
	})
	if err != nil {
		s.tooLarge[dir.path] = true
		return
	}
	s.add(ctx, dir)
}

// isGeneral reports whether a directory is or contains the home or the temporary directory, and so is no project.
func isGeneral(dir string) bool {
	for _, general := range []string{os.Getenv("HOME"), "/tmp", "/var/tmp"} {
		general, _ = filepath.EvalSymlinks(general)
		if strings.HasPrefix(general+"/", dir+"/") {
			return true
		}
	}
	temporary, _ := filepath.EvalSymlinks(os.TempDir())
	return dir == "/" || dir == temporary
}

// addProject selects the directories above the current one that have Node's packages, and the top of Git's working tree.
func (s *selection) addProject(ctx context.Context) {
	has := func(dir *node, name string) bool {
		_, err := os.Lstat(filepath.Join(dir.path, name))
		return err == nil
	}
	for dir := s.here; !isGeneral(dir.path); dir = dir.parent {
		if has(dir, ".git") {
			s.addIfSmall(ctx, dir)
			return
		}
		if has(dir, "node_modules") {
			s.addIfSmall(ctx, dir)
		}
	}
}

// addParentPath selects what a path that begins with ".." names. A script or a configuration file may need the files
// around it, so it also selects each directory on the way that is small enough.
func (s *selection) addParentPath(ctx context.Context, path string) {
	n := s.lookup(s.here, path)
	if n == nil {
		return
	}
	if !n.contains(s.here) {
		s.addWithJournals(ctx, n)
	}
	if isDatabase(n) {
		return
	}
	for path = filepath.Clean(path); ; path = filepath.Dir(path) {
		s.addIfSmall(ctx, s.lookup(s.here, path))
		if filepath.Base(path) == ".." {
			return
		}
	}
}

func (s *selection) addWithJournals(ctx context.Context, n *node) {
	s.add(ctx, n)
	if isDatabase(n) {
		for _, suffix := range []string{"-wal", "-shm", "-journal", ".wal"} {
			s.add(ctx, s.child(n.parent, n.name()+suffix))
		}
	}
}

// gitPointer reports whether a file names the repository of a worktree or of a submodule.
func gitPointer(n *node) bool {
	return n.name() == ".git" || n.name() == "commondir" && n.parent.parent.name() == "worktrees"
}

var scriptName = regexp.MustCompile(`\.([cm]?[jt]s|py|rb|php|jar)$`)

// addTarget selects what a symbolic link or a file of Git leads to. A program finds its libraries from its real path,
// so those are selected too.
func (s *selection) addTarget(ctx context.Context, pointer *node) {
	target := pointer.target
	if pointer.kind != symlink {
		const maxPathBytes = 4096
		target = strings.TrimSpace(strings.TrimPrefix(readStart(pointer.path, maxPathBytes), "gitdir:"))
	}
	n := s.lookup(pointer.parent, target)
	if n == nil || n.selected {
		return
	}
	if project, _, found := strings.Cut(n.path, "/node_modules/"); found {
		s.addIfSmall(ctx, s.lookup(nil, project+"/node_modules"))
	}
	if n.kind == copiedFile && !isInstalled(n) && (n.mode&0o111 != 0 || scriptName.MatchString(n.path)) {
		s.addIfSmall(ctx, n.parent)
	}
	s.addWithJournals(ctx, n)
}

// isInstalled reports whether a file is a program that is installed outside the project, such as the interpreter of a
// virtual environment. A copy of it would not find its libraries.
func isInstalled(n *node) bool {
	inBin := n.parent.name() == "bin" || n.parent.name() == "sbin"
	return n.kind == copiedFile && n.mode&0o111 != 0 && inBin && !n.parent.selected
}

// linkUnread turns the directories beyond the limit into links, and returns the links. A directory that a path leads
// through stays, and its other entries are linked.
func (s *selection) linkUnread() (linked []*node) {
	for queue := s.unread; len(queue) > 0; queue = queue[1:] {
		switch n := queue[0]; {
		case n == nil || n.kind != directory:
		case len(n.children) == 0 && !n.written:
			n.kind = reference
			linked = append(linked, n)
		default:
			entries, _ := os.ReadDir(n.path)
			for _, entry := range entries {
				queue = append(queue, s.child(n, entry.Name()))
			}
		}
	}
	return linked
}

// root returns the highest selected directory that contains the current one.
func (s *selection) root() *node {
	n := s.here
	for n.parent != n && n.parent.selected {
		n = n.parent
	}
	return n
}

// prefixes returns the absolute paths below which everything is mirrored. wd is the current directory as $PWD spells it.
func (s *selection) prefixes(wd string) (paths []string) {
	for _, n := range s.nodes {
		if n.selected && !n.parent.selected && n.kind != reference {
			paths = append(paths, n.path)
		}
	}
	for ; wd != "/"; wd = filepath.Dir(wd) {
		if n := s.lookup(nil, wd); n != nil && n.selected {
			paths = append(paths, wd)
		}
	}
	return paths
}
