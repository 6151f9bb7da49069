package vfs_test

import (
	"fmt"
	"io/fs"
	"path"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// TestOpenFilesAgainstModel applies random operations to open files and to their names, on a disk that can keep
// only a few open, while a neighbouring disk evicts them from the shared cache at any moment. That must be invisible:
// a handle reads and writes the file that it was opened for, even after a rename.
func TestOpenFilesAgainstModel(t *testing.T) {
	all, n := t.TempDir(), 0
	rapid.Check(t, func(t *rapid.T) {
		n++
		files := cacheKeeping(rapid.IntRange(1, 3).Draw(t, "open"))
		mount := func(name string) *vfs.Directory {
			dir := path.Join(all, fmt.Sprint(n), name)
			disk := vfs.NewDirectory(dir, dir+"-aside", files)
			require.NoError(t, disk.Mount())
			return disk
		}
		m := &openModel{disk: mount("disk"), dir: "x", files: map[string]*string{}}
		neighbour := mount("neighbour")
		for i := range m.neighbour {
			f, err := neighbour.Create(fmt.Sprint(i))
			require.NoError(t, err)
			defer f.Close()
			m.neighbour[i] = f
		}
		defer m.meanwhile.Wait()
		require.NoError(t, m.disk.MkdirAll("x"))
		t.Repeat(map[string]func(*rapid.T){
			"open":      m.open,
			"create":    m.create,
			"write":     m.write,
			"truncate":  m.truncate,
			"sync":      m.sync,
			"close":     m.close,
			"rename":    m.rename,
			"renameDir": m.renameDir,
			"remove":    m.remove,
			"":          m.check,
		})
		for len(m.handles) > 0 {
			m.close(t)
		}
	})
}

type openModel struct {
	disk    vfs.FS
	dir     string             // where the files are
	files   map[string]*string // what they hold, by name
	handles []handle

	neighbour [3]vfs.File
	meanwhile sync.WaitGroup // what the neighbour does
}

type handle struct {
	vfs.File
	holds *string
}

func (m *openModel) name(t *rapid.T) string { return rapid.SampledFrom(someNames).Draw(t, "name") }

// some returns one of the open files.
func (m *openModel) some(t *rapid.T) handle {
	if len(m.handles) == 0 {
		t.Skip("none is open")
	}
	return rapid.SampledFrom(m.handles).Draw(t, "handle")
}

// mayFail checks that an operation on a name fails if there is no such file.
func (m *openModel) mayFail(t *rapid.T, name string, err error) bool {
	if m.files[name] == nil {
		require.ErrorIs(t, err, fs.ErrNotExist)
		return true
	}
	require.NoError(t, err)
	return false
}

func (m *openModel) open(t *rapid.T) {
	name := m.name(t)
	f, err := m.disk.Open(path.Join(m.dir, name))
	if !m.mayFail(t, name, err) {
		m.handles = append(m.handles, handle{f, m.files[name]})
	}
}

func (m *openModel) create(t *rapid.T) {
	name := m.name(t)
	f, err := m.disk.Create(path.Join(m.dir, name))
	require.NoError(t, err)
	if m.files[name] == nil {
		m.files[name] = new(string)
	}
	*m.files[name] = ""
	m.handles = append(m.handles, handle{f, m.files[name]})
}

func (m *openModel) write(t *rapid.T) {
	f, what := m.some(t), rapid.StringMatching("[a-z]{1,9}").Draw(t, "what")
	at := rapid.IntRange(0, len(*f.holds)).Draw(t, "at")
	_, err := f.WriteAt([]byte(what), int64(at))
	require.NoError(t, err)
	*f.holds = (*f.holds)[:at] + what + (*f.holds)[min(at+len(what), len(*f.holds)):]
}

func (m *openModel) truncate(t *rapid.T) {
	f, size := m.some(t), rapid.IntRange(0, 20).Draw(t, "size")
	require.NoError(t, f.Truncate(int64(size)))
	*f.holds = (*f.holds + strings.Repeat("\x00", size))[:size]
}

func (m *openModel) sync(t *rapid.T) { require.NoError(t, m.some(t).Sync()) }

func (m *openModel) close(t *rapid.T) {
	if len(m.handles) == 0 {
		t.Skip("none is open")
	}
	require.NoError(t, m.handles[0].Close())
	m.handles = m.handles[1:]
}

func (m *openModel) rename(t *rapid.T) {
	from, to := m.name(t), m.name(t)
	err := m.disk.Rename(path.Join(m.dir, from), path.Join(m.dir, to))
	if !m.mayFail(t, from, err) && from != to {
		m.files[to] = m.files[from]
		delete(m.files, from)
	}
}

func (m *openModel) renameDir(t *rapid.T) {
	to := map[string]string{"x": "y", "y": "x"}[m.dir]
	require.NoError(t, m.disk.Rename(m.dir, to))
	m.dir = to
}

func (m *openModel) remove(t *rapid.T) {
	name := m.name(t)
	if !m.mayFail(t, name, m.disk.Remove(path.Join(m.dir, name))) {
		delete(m.files, name)
	}
}

// check compares all open files with the model, and lets the neighbouring disk use files during the next operation.
func (m *openModel) check(t *rapid.T) {
	m.meanwhile.Wait()
	defer m.meanwhile.Go(func() {
		for i := range 6 {
			_, _ = m.neighbour[i%3].Size()
		}
	})
	for _, f := range m.handles {
		b := make([]byte, len(*f.holds))
		_, err := f.ReadAt(b, 0)
		require.NoError(t, err)
		size, err := f.Size()
		require.NoError(t, err)
		require.Equal(t, *f.holds, string(b[:min(size, int64(len(b)))]))
		require.EqualValues(t, len(b), size)
	}
}
