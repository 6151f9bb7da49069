package openfiles

import (
	"os"
	"syscall"
)

// reserve allocates the space of a large write in one step. ext4 would account for it block by block, which
// is a sixth of the write. Other file systems are left alone: btrfs, for one, would not compress it. The file
// does not grow, so a crash before the write leaves no zeros.
func reserve(file *os.File, off int64, n int) {
	const large, ext4, keepSize = 512 << 10, 0xef53, 1
	var disk syscall.Statfs_t
	if n >= large && syscall.Fstatfs(int(file.Fd()), &disk) == nil && disk.Type == ext4 {
		_ = syscall.Fallocate(int(file.Fd()), keepSize, off, int64(n)) // if there is no room, the write says so
	}
}
