package openfiles_test

import (
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/openfiles"
)

// A countingFile counts how often it was opened.
type countingFile struct {
	*openfiles.File
	opened int
}

func open(t *testing.T, c *openfiles.Cache, path string) *countingFile {
	t.Helper()
	f := new(countingFile)
	again := func() (*os.File, error) {
		f.opened++
		return os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	}
	f.File = c.NewFile(again)
	file, err := again()
	require.NoError(t, err)
	f.Add(file)
	return f
}

func use(t *testing.T, f *countingFile) {
	t.Helper()
	_, err := f.Size()
	require.NoError(t, err)
}

func TestCache_ClosesTheLeastRecentlyUsedFile(t *testing.T) {
	c, dir := openfiles.NewCache(6), t.TempDir() // three at a time
	var all []*countingFile
	for i := range 4 {
		all = append(all, open(t, c, filepath.Join(dir, fmt.Sprint(i))))
	}
	use(t, all[1])
	use(t, all[3])
	use(t, all[0])
	require.Equal(t, 2, all[0].opened, "it was closed for 3")
	use(t, all[1])
	use(t, all[3])
	require.Equal(t, []int{1, 1}, []int{all[1].opened, all[3].opened}, "2 was closed for 0")
}

func TestSyncedFilesAreClosedFirst(t *testing.T) {
	c, dir := openfiles.NewCache(4), t.TempDir() // two at a time
	dirty, clean := open(t, c, filepath.Join(dir, "dirty")), open(t, c, filepath.Join(dir, "clean"))
	for _, f := range []*countingFile{dirty, clean} {
		_, err := f.WriteAt([]byte("a"), 0)
		require.NoError(t, err)
	}
	require.NoError(t, clean.Sync())
	open(t, c, filepath.Join(dir, "another"))
	use(t, dirty)
	require.Equal(t, 1, dirty.opened)
	use(t, clean)
	require.Equal(t, 2, clean.opened)
}

// unsyncablePath returns the path of a file that can be written but not synced.
func unsyncablePath(t *testing.T) string {
	if runtime.GOOS != "linux" {
		t.Skip("needs a /dev/null that cannot be synced")
	}
	return "/dev/null"
}

// If the cache's own sync of a file fails, the file's owner gets the error, as if the owner had called Sync.
func TestAFailedSyncReachesTheOwner(t *testing.T) {
	for name, next := range map[string]func(*countingFile) error{
		"write":    func(f *countingFile) error { _, err := f.WriteAt([]byte("a"), 0); return err },
		"truncate": func(f *countingFile) error { return f.Truncate(0) },
		"sync":     func(f *countingFile) error { return f.Sync() },
		"close":    func(f *countingFile) error { return f.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			c := openfiles.NewCache(2)
			f := open(t, c, unsyncablePath(t))
			_, err := f.WriteAt([]byte("a"), 0)
			require.NoError(t, err)
			open(t, c, filepath.Join(t.TempDir(), "another"))
			use(t, f)
			require.Equal(t, 2, f.opened, "it was closed for the other one")
			require.ErrorIs(t, next(f), syscall.EINVAL)
			if name != "close" {
				require.ErrorIs(t, next(f), syscall.EINVAL, "the disk is not trusted again")
			}
		})
	}
}

func TestCache_ClosesOtherFilesWhenDescriptorsRunOut(t *testing.T) {
	synctest.Test(t, testDescriptorsRunOut)
}

func testDescriptorsRunOut(t *testing.T) {
	c, dir := openfiles.NewCache(100), t.TempDir()
	a, b := open(t, c, filepath.Join(dir, "a")), open(t, c, filepath.Join(dir, "b"))
	missing := 1
	full := func() error {
		if missing--; missing >= 0 {
			return &fs.PathError{Op: "open", Path: "c", Err: syscall.EMFILE}
		}
		return nil
	}
	require.NoError(t, c.Try(full))
	use(t, a)
	use(t, b)
	require.Equal(t, 3, a.opened+b.opened, "one was closed")
	missing = 100
	require.NoError(t, c.Try(full), "others may close theirs soon")
	missing = math.MaxInt
	require.ErrorIs(t, c.Try(full), syscall.EMFILE)
}

// Clusters in different bubbles share the cache of the process.
func TestBubblesShareACache(t *testing.T) {
	c, dir := openfiles.NewCache(2), t.TempDir()
	for i := range 4 {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				f := open(t, c, filepath.Join(dir, fmt.Sprint(i)))
				for range 200 {
					_, err := f.WriteAt([]byte("a"), 0)
					require.NoError(t, err)
				}
				require.NoError(t, f.Close())
			})
		})
	}
}
