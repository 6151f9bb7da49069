package vfs

import (
	"errors"
	"path/filepath"
	"syscall"
)

// reservedName reports whether a name refers to a device. That depends on the version of Windows,
// which IsLocal asks.
func reservedName(name string) bool { return !filepath.IsLocal(name) }

// openElsewhere reports whether a rename or a removal may have failed because the file is open.
func openElsewhere(err error) bool {
	return errors.Is(err, sharingViolation) || errors.Is(err, syscall.ERROR_ACCESS_DENIED)
}
