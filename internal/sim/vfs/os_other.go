//go:build !windows

package vfs

// reservedName is nil, because only Windows reserves names for devices.
var reservedName func(name string) bool

// openElsewhere returns false, because only Windows protects the name of an open file.
func openElsewhere(error) bool { return false }
