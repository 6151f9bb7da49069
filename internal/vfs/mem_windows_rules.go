package vfs

import (
	"errors"
	"regexp"
	"strings"
)

// ErrOpen is the error of a Mem that imitates Windows for a change of an open file's name.
var ErrOpen = errors.New("a file is open, so Windows would not allow that")

// ImitateWindows makes the disk follow the rules of Windows from now on. Tests use it to check on any
// system that a data directory would work there, and on macOS, which shares the second rule.
//
//   - An open file cannot be renamed, replaced or removed, and a directory that holds one cannot be
//     renamed. The error is ErrOpen. It is also passed to report, because the caller may ignore it.
//   - Names that differ only in case lead to the same file, which keeps the name that it was given.
//   - The name of a device, such as "nul" or "aux.events", is invalid.
//
// report must not use the disk.
func (m *Mem) ImitateWindows(report func(error)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.windows = report
}

// OpenFiles returns how many files were opened and not closed, including those that a power loss has
// made unusable.
func (m *Mem) OpenFiles() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.handles
}

// NameRules returns the rules of Windows if the disk imitates it.
func (m *Mem) NameRules() NameRules {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.windows == nil {
		return NameRules{}
	}
	return NameRules{IgnoresCase: true, Reserved: deviceName.MatchString}
}

// deviceName matches the names that Windows 10 reserves.
var deviceName = regexp.MustCompile(`(?i)^(con|prn|aux|nul|com[1-9]|lpt[1-9])(\.|$)`)

// stored returns the name under which d has the entry that base leads to, or base if there is no such
// entry. The caller holds m.mu.
func (m *Mem) stored(d *dir, base string) string {
	if m.windows != nil && d.now[base] == nil {
		for name := range d.now {
			if strings.EqualFold(name, base) {
				return name
			}
		}
	}
	return base
}

// checkClosed returns ErrOpen if the disk imitates Windows and e is an open file or holds one. The
// caller holds m.mu.
func (m *Mem) checkClosed(op, name string, e entry) error {
	if m.windows == nil || !isOpen(e) {
		return nil
	}
	err := pathError(op, name, ErrOpen)
	m.windows(err)
	return err
}

func isOpen(e entry) bool {
	switch e := e.(type) {
	case *inode:
		return e.handles > 0
	case *dir:
		for _, child := range e.now {
			if isOpen(child) {
				return true
			}
		}
	}
	return false
}
