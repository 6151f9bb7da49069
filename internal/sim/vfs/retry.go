package vfs

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// Windows does not rename, replace or remove a file that is open. A node closes its own files first,
// but a virus scanner, the search indexer or Broker.Rot may have one open for a moment. So every
// change of a name on the real file system is retried for a while.

// retryTimeout is how long a change of a name is retried while the file is open elsewhere.
const retryTimeout = 2 * time.Second

func rename(from, to string) error {
	return retryTransient(openElsewhere, func() error { return os.Rename(from, to) })
}

func remove(path string) error {
	return retryTransient(openElsewhere, func() error { return os.Remove(path) })
}

// RemovePath is os.RemoveAll for a path of the real machine, but retries each file that is open elsewhere.
// It follows no link.
func RemovePath(path string) error {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil && info.IsDir() {
		var entries []os.DirEntry
		entries, err = os.ReadDir(path)
		for _, e := range entries {
			err = cmp.Or(err, RemovePath(filepath.Join(path, e.Name())))
		}
	}
	if err != nil {
		return err
	}
	return remove(path)
}

// retryTransient calls change until its error is not a transient one, or retryTimeout has passed.
func retryTransient(transient func(error) bool, change func() error) error {
	err := change()
	deadline := time.Now().Add(retryTimeout)
	for pause := time.Millisecond; transient(err) && time.Now().Before(deadline); pause *= 2 {
		time.Sleep(min(pause, time.Until(deadline)))
		err = change()
	}
	return err
}
