package mirror

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// maxBytesOfAllCopies limits how many copies a search should use at once.
const maxBytesOfAllCopies = 8 << 30

// Config says what to mirror. Its paths are relative to the current directory.
type Config struct {
	Root      string   // the current directory or one above it; "" means the top of the project, if that is small enough
	Command   []string // the program with its arguments; what they name through ".." is mirrored too
	Scripts   []string // shell commands; likewise
	Templates []string
	Results   []string // files that the copies begin without
	Scratch   string   // an existing directory for the copies
	Copies    int      // how many copies one run needs; New makes them

	// Starting, unless it is nil, is called before New copies the files.
	Starting func(root string, entries int)
}

// A Mirror has the user's files as they were at its start, and lends copies of them. It is safe for concurrent use.
type Mirror struct {
	tree       *tree
	here, root *node
	args       []string
	templates  map[string]template // by the absolute path of each place
	prefixes   []string            // of the absolute paths that lead into a copy
	linked     []*node
	contents   *os.File
	maxCopies  int

	// writers has a value for each copy that is being restored. Half of the cores stay free for the runs, whose timeouts
	// are in real time.
	writers chan struct{}

	removers sync.WaitGroup // the processes that Close has started

	mu   sync.Mutex
	idle []*Copy
	made int
}

// A Copy has the files of one instance. No other instance uses it until Release.
type Copy struct {
	mirror *Mirror
	top    string  // the directory that stands for "/"
	stamps []stamp // by the index of each node, from the last restore
	buffer []byte
}

// New reads the originals. The caller must call Close, unless there is an error.
func New(ctx context.Context, cfg Config) (*Mirror, error) {
	room := freeBytes(cfg.Scratch) / 2 / int64(cfg.Copies+1)
	return newMirror(ctx, cfg, limits{maxEntries, maxCopiedFiles, min(maxCopiedBytes, room)})
}

func newMirror(ctx context.Context, cfg Config, l limits) (*Mirror, error) {
	wd, err := os.Getwd()
	if err != nil {
		return nil, fmt.Errorf("cannot find the current directory: %w", err)
	}
	scratch, err := filepath.EvalSymlinks(cfg.Scratch)
	if err != nil {
		return nil, copyError(err)
	}
	s := &selection{tree: newTree(scratch), limits: l, tooLarge: map[string]bool{}}
	if err := s.selectAll(ctx, cfg, wd); err != nil {
		return nil, err
	}
	m := &Mirror{
		tree: s.tree, here: s.here, root: s.root(), args: slices.Clone(cfg.Command), templates: map[string]template{},
		writers: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
	}
	for _, result := range cfg.Results {
		s.omit(s.here, strings.TrimPrefix(result, "{dir}/"))
	}
	if err := m.addTemplates(cfg.Templates, wd); err != nil {
		return nil, fmt.Errorf("--template: %w", err)
	}
	stopAtTop(m.args, s.here.path)
	m.linked = s.linkUnread()
	m.linked = append(m.linked, s.linkBeyond(l)...)
	m.prefixes = append(m.prefixes, s.prefixes(wd)...)
	m.prefixes = append(m.prefixes, homeSpellings(m.prefixes)...)
	if cfg.Starting != nil {
		cfg.Starting(m.Root(), len(s.nodes))
	}
	if err := m.makeFirstCopies(ctx, cfg.Copies); err != nil {
		m.Close()
		return nil, copyError(err)
	}
	return m, nil
}

func (m *Mirror) makeFirstCopies(ctx context.Context, count int) (err error) {
	if m.contents, err = os.CreateTemp(m.tree.scratch, "contents"); err != nil {
		return err
	}
	if err := os.Remove(m.contents.Name()); err != nil { // it stays readable until Close
		return err
	}
	size, err := m.tree.saveContents(ctx, m.contents)
	if err != nil {
		return err
	}
	const blockSize = 4096
	size += blockSize * int64(len(m.tree.nodes))
	m.maxCopies = int(min(maxBytesOfAllCopies, freeBytes(m.tree.scratch)/2) / size)
	for range count {
		c := m.take()
		defer c.Release()
		if err := c.restore(ctx, m.tree.nodes[0], true); err != nil {
			return err
		}
	}
	return nil
}

func copyError(err error) error {
	return fmt.Errorf("cannot copy the program's files: %w; set TMPDIR to a directory with enough room, or mirror less with --root", err)
}

// Root returns the directory around the current one that is mirrored completely.
func (m *Mirror) Root() string { return m.root.path }

// Args returns the command, whose arguments name the filled-in templates.
func (m *Mirror) Args() []string { return slices.Clone(m.args) }

// MaxCopies returns how many copies the disk has room for.
func (m *Mirror) MaxCopies() int { return m.maxCopies }

// Linked returns the paths, relative to the current directory, that exceed the limits. A write to one changes its original.
func (m *Mirror) Linked() (paths []string) {
	for _, n := range m.linked {
		path, _ := filepath.Rel(m.here.path, n.path)
		paths = append(paths, path)
	}
	return paths
}

// Acquire returns a copy without any change, and without the templates. It reuses a released one if it can, because
// checking a file is much cheaper than copying it.
func (m *Mirror) Acquire(ctx context.Context) (*Copy, error) {
	select {
	case m.writers <- struct{}{}:
		defer func() { <-m.writers }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	c := m.take()
	err := c.restore(ctx, m.tree.nodes[0], true)
	if err != nil && ctx.Err() == nil { // a container may have left files that this user cannot remove
		_ = removeAll(c.top)
		c = m.newCopy()
		err = c.restore(ctx, m.tree.nodes[0], true)
	}
	if err == nil {
		return c, nil
	}
	c.Release()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return nil, copyError(err)
}

// take returns an idle copy, or else a new one that has no files yet.
func (m *Mirror) take() *Copy {
	m.mu.Lock()
	if len(m.idle) == 0 {
		m.mu.Unlock()
		return m.newCopy()
	}
	defer m.mu.Unlock()
	c := m.idle[0]
	m.idle = m.idle[1:]
	return c
}

func (m *Mirror) newCopy() *Copy {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.made++
	top := filepath.Join(m.tree.scratch, "c"+strconv.Itoa(m.made))
	return &Copy{mirror: m, top: top, stamps: make([]stamp, len(m.tree.nodes)), buffer: make([]byte, 256<<10)}
}

// Dir returns the copy of the current directory.
func (c *Copy) Dir() string { return filepath.Join(c.top, c.mirror.here.path) }

// Relocate makes the absolute paths of mirrored files lead into the copy. The text may be an argument, a variable or a
// shell command.
func (c *Copy) Relocate(text string) string { return relocate(text, c.top, c.mirror.prefixes) }

// RelocateArgs is like Relocate, but knows that an argument may be the value of the flag before it.
func (c *Copy) RelocateArgs(args []string) []string {
	relocated := slices.Clone(args)
	for i, arg := range args {
		if i == 0 || !strings.HasPrefix(arg, "/") || !beforeURLPath.MatchString(args[i-1]+" ") {
			relocated[i] = c.Relocate(arg)
		}
	}
	return relocated
}

// GitCeiling returns the variable that keeps Git from finding a repository around the temporary directory.
func (c *Copy) GitCeiling() string {
	const name = "GIT_CEILING_DIRECTORIES"
	return name + "=" + c.mirror.tree.scratch + ":" + c.Relocate(os.Getenv(name))
}

// Release gives the copy back. The processes that use it must have ended.
func (c *Copy) Release() {
	c.mirror.mu.Lock()
	defer c.mirror.mu.Unlock()
	c.mirror.idle = append(c.mirror.idle, c)
}
