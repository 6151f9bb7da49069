package vfs

import (
	"errors"
	"io"
)

// ErrLocked says that a lock is taken, by another process or by this one.
var ErrLocked = errors.New("it is in use")

// Lock takes the lock file at a path of the real machine, which is created if it
// is missing. It holds the lock until the result is closed or the process ends,
// and returns ErrLocked if the lock is taken.
func Lock(path string) (io.Closer, error) { return lock(path) }
