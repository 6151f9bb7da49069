package vfs_test

import (
	"io/fs"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
)

func TestImitateWindows_KeepsTheNameOfAnOpenFile(t *testing.T) {
	for name, change := range map[string]func(vfs.FS) error{
		"rename":               func(d vfs.FS) error { return d.Rename("a/b/open", "other") },
		"replace":              func(d vfs.FS) error { return d.Rename("closed", "a/b/open") },
		"remove":               func(d vfs.FS) error { return d.Remove("a/b/open") },
		"rename its directory": func(d vfs.FS) error { return d.Rename("a", "other") },
		"remove its directory": func(d vfs.FS) error { return vfs.RemoveAll(d, "a") },
	} {
		t.Run(name, func(t *testing.T) {
			var reported []error
			disk := vfs.NewMem(0)
			disk.ImitateWindows(func(err error) { reported = append(reported, err) })
			require.NoError(t, disk.MkdirAll("a/b"))
			write(t, disk, "closed", "1")
			f, err := disk.Create("a/b/open")
			require.NoError(t, err)
			require.Equal(t, 1, disk.OpenFiles())

			err = change(disk)
			require.ErrorIs(t, err, vfs.ErrOpen)
			require.NoError(t, f.Close())
			require.Zero(t, disk.OpenFiles())
			require.NoError(t, change(disk))
			require.Equal(t, []error{err}, reported)
		})
	}
}

func TestImitateWindows_IgnoresCaseAndReservesDevices(t *testing.T) {
	disk := vfs.NewMem(0)
	require.False(t, vfs.NameRulesOf(wrapped(disk)).IgnoresCase)
	disk.ImitateWindows(func(err error) { t.Error(err) })
	rules := vfs.NameRulesOf(wrapped(disk))
	require.Equal(t, rules.Key("Orders-0"), rules.Key("orders-0"))

	require.NoError(t, disk.MkdirAll("Orders-0"))
	require.NoError(t, disk.MkdirAll("orders-0"))
	write(t, disk, "ORDERS-0/File", "1")
	require.Equal(t, "1", read(t, disk, "orders-0/file"))
	names, err := disk.List(".")
	require.NoError(t, err)
	require.Equal(t, []string{"Orders-0/"}, names)

	for _, name := range []string{"nul", "AUX.events-0", "com1.a.b"} {
		require.True(t, rules.Reserved(name), name)
		require.ErrorIs(t, disk.MkdirAll(name), fs.ErrInvalid, name)
	}
	for _, name := range []string{"nul-0", "console.log", "com10.a", "a.aux"} {
		require.False(t, rules.Reserved(name), name)
		require.NoError(t, disk.MkdirAll(name), name)
	}
}
