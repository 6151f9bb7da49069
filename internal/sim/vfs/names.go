package vfs

import (
	"os"
	"path/filepath"
	"strings"
)

// NameRules say which names a disk cannot tell apart, and which it cannot store. The zero value
// describes a disk that stores every name as it is.
type NameRules struct {
	// IgnoresCase is true if names that differ only in case lead to the same file, as is usual on
	// Windows and macOS.
	IgnoresCase bool
	// Reserved reports whether a name refers to a device, as "aux.events" does on Windows. It is nil
	// if the disk reserves no name.
	Reserved func(name string) bool
}

// Key returns the same string for all names that lead to the same file.
func (r NameRules) Key(name string) string {
	if r.IgnoresCase {
		return strings.ToLower(name)
	}
	return name
}

// NameRulesOf returns the rules of a disk, also through the wrappers of this package.
func NameRulesOf(disk FS) NameRules {
	if d, ok := disk.(interface{ NameRules() NameRules }); ok {
		return d.NameRules()
	}
	return NameRules{}
}

// nameRulesAt returns the rules of the real file system for an existing directory, whose name
// contains a lower-case letter. It writes nothing.
func nameRulesAt(dir string) NameRules {
	_, err := os.Stat(filepath.Join(filepath.Dir(dir), strings.ToUpper(filepath.Base(dir))))
	return NameRules{IgnoresCase: err == nil, Reserved: reservedName}
}
