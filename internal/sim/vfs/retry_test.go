package vfs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRemovePath_FollowsNoLink(t *testing.T) {
	dir, outside := filepath.Join(t.TempDir(), "dir"), t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "below"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(outside, "kept"), nil, 0o644))
	if err := os.Symlink(outside, filepath.Join(dir, "below", "link")); err != nil {
		t.Skip("this user cannot create links:", err)
	}
	require.NoError(t, RemovePath(dir))
	require.NoDirExists(t, dir)
	require.FileExists(t, filepath.Join(outside, "kept"))
	require.NoError(t, RemovePath(dir), "it is gone already")
}

func TestRetry_WaitsOnlyForAFileThatIsOpenElsewhere(t *testing.T) {
	for name, c := range map[string]struct {
		err, want  error
		lasts, max time.Duration
	}{
		"open for a moment": {ErrOpen, nil, 100 * time.Millisecond, 200 * time.Millisecond},
		"open for ever":     {ErrOpen, ErrOpen, time.Hour, retryTimeout},
		"another error":     {fs.ErrNotExist, fs.ErrNotExist, time.Millisecond, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			err := retryTransient(func(err error) bool { return errors.Is(err, ErrOpen) }, func() error {
				if time.Since(began) < c.lasts {
					return c.err
				}
				return nil
			})
			require.Equal(t, c.want, err, name)
			require.LessOrEqual(t, time.Since(began), c.max, name)
		})
	}
}
