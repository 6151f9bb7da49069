package openfiles

import (
	"os"
	"syscall"
)

// preallocate allocates the space for a large write in one step, because ext4 would otherwise account for it block by
// block, which slows the write. It skips other file systems; btrfs, for example, would not compress preallocated
// space. The file's size does not change, so a crash before the write leaves no zeros.
func preallocate(file *os.File, off int64, n int) {
	const large, ext4, keepSize = 512 << 10, 0xef53, 1
	var disk syscall.Statfs_t
	if n >= large && syscall.Fstatfs(int(file.Fd()), &disk) == nil && disk.Type == ext4 {
		_ = syscall.Fallocate(int(file.Fd()), keepSize, off, int64(n)) // if there is no room, the write says so
	}
}
