//go:build linux || darwin

package mirror

import (
	"math"
	"syscall"
)

// freeBytes returns the room on the file system of a directory. If that is unknown, it is unlimited.
func freeBytes(dir string) int64 {
	var s syscall.Statfs_t
	if syscall.Statfs(dir, &s) != nil || s.Blocks == 0 {
		return math.MaxInt64
	}
	return int64(min(s.Bavail*uint64(s.Bsize), math.MaxInt64))
}
