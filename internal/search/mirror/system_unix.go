//go:build unix

package mirror

import (
	"syscall"

	"golang.org/x/sys/unix"
)

const nonBlocking = unix.O_NONBLOCK

func stampOf(path string) stamp {
	var s unix.Stat_t
	if unix.Lstat(path, &s) != nil {
		return stamp{}
	}
	return stamp{
		inode: s.Ino, mode: int(s.Mode), isDir: s.Mode&unix.S_IFMT == unix.S_IFDIR,
		size: s.Size, modified: s.Mtim.Nano(), changed: s.Ctim.Nano(), accessed: s.Atim.Nano(),
	}
}

func ownSession() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
