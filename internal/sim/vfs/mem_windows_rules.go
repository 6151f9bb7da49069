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
	m.reportWindowsError = report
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
	if m.reportWindowsError == nil {
		return NameRules{}
	}
	return NameRules{IgnoresCase: true, Reserved: deviceName.MatchString}
}

// deviceName matches the names that Windows 10 reserves.
var deviceName = regexp.MustCompile(`(?i)^(con|prn|aux|nul|com[1-9]|lpt[1-9])(\.|$)`)

// storedName returns the spelling under which d stores the entry base, which may differ in case if the disk imitates
// Windows. It returns base if there is no such entry. The caller holds m.mu.
func (m *Mem) storedName(d *dir, base string) string {
	if m.reportWindowsError != nil && d.now[base] == nil {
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
	if m.reportWindowsError == nil || !isOpen(e) {
		return nil
	}
	err := pathError(op, name, ErrOpen)
	m.reportWindowsError(err)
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
