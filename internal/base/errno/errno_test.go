package errno

import (
	"fmt"
	"net"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIs_KnowsTheNumbersOfWindows(t *testing.T) {
	for number, target := range map[syscall.Errno]syscall.Errno{
		112: syscall.ENOSPC, 10047: syscall.EAFNOSUPPORT, 10048: syscall.EADDRINUSE, 10049: syscall.EADDRNOTAVAIL,
		10054: syscall.ECONNRESET, 10061: syscall.ECONNREFUSED,
	} {
		err := fmt.Errorf("wrapped: %w", os.NewSyscallError("call", number))
		require.True(t, is("windows", err, target), target)
		require.False(t, is("linux", err, target), "the number means something else there")
		require.False(t, is("windows", err, syscall.EIO))
		require.True(t, is("windows", target, target), "the simulated disks and network return Unix errors everywhere")
	}
}

func TestIs_RecognizesATakenPortOnThisSystem(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	_, err = net.Listen("tcp", l.Addr().String())
	require.True(t, Is(err, syscall.EADDRINUSE), err)
}
