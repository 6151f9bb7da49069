package bench

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// dropFromPageCache evicts a file from the operating system's page cache.
func dropFromPageCache(b *testing.B, file string) {
	const dontNeed = 4 // POSIX_FADV_DONTNEED
	f, err := os.Open(file)
	require.NoError(b, err)
	defer f.Close()
	require.NoError(b, f.Sync()) // dirty pages would stay
	_, _, errno := syscall.Syscall6(syscall.SYS_FADVISE64, f.Fd(), 0, 0, dontNeed, 0, 0)
	require.Zero(b, errno)
}
