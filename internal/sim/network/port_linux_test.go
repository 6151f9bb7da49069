package network

import (
	"net"
	"os"
	"strconv"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// inherit duplicates the TCP sockets that are bound to a port, as a child process does between fork and exec.
func inherit(t *testing.T, port int) {
	entries, err := os.ReadDir("/proc/self/fd")
	require.NoError(t, err)
	var sockets []int
	for _, entry := range entries {
		fd, _ := strconv.Atoi(entry.Name())
		name, _ := syscall.Getsockname(fd)
		kind, _ := syscall.GetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_TYPE)
		if address, ok := name.(*syscall.SockaddrInet4); ok && address.Port == port && kind == syscall.SOCK_STREAM {
			sockets = append(sockets, fd)
		}
	}
	require.NotEmpty(t, sockets)
	for _, fd := range sockets {
		duplicate, err := syscall.Dup(fd)
		require.NoError(t, err)
		t.Cleanup(func() { syscall.Close(duplicate) })
	}
}

func TestPort_DoesNotDependOnSocketsThatAChildHasInherited(t *testing.T) {
	n := New(1)
	defer n.Close()
	h := n.Host("broker-1")
	l, err := h.ListenTCP("127.0.0.1:0", true)
	require.NoError(t, err)
	address, port := l.Addr().String(), l.Addr().(*net.TCPAddr).Port

	inherit(t, port)
	h.Kill()
	_, err = net.Dial("tcp", address)
	require.ErrorIs(t, err, syscall.ECONNREFUSED)
	_, err = net.Listen("tcp", address)
	require.ErrorIs(t, err, syscall.EADDRINUSE, "the port stays reserved")

	inherit(t, port)
	h.Revive()
	_, err = h.ListenTCP(address, true)
	require.NoError(t, err)

	inherit(t, port)
	require.NoError(t, n.Close())
	l, err = net.Listen("tcp", address)
	require.NoError(t, err, "the next cluster can have the port")
	l.Close()
}

// On other systems, the socket that a child has inherited goes on listening.
func TestPort_IsAwaitedOnlyBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rs reservations
		defer rs.close()
		inherited, r, err := rs.listen("127.0.0.1", "0")
		require.NoError(t, err)
		r.stopped = true
		_, _, err = rs.listen("127.0.0.1", r.port)
		require.ErrorIs(t, err, syscall.EADDRINUSE)

		time.AfterFunc(100*time.Millisecond, func() { inherited.Close() })
		l, _, err := rs.listen("127.0.0.1", r.port)
		require.NoError(t, err)
		l.Close()
	})
}

func TestReserveForProgram_SharesNoPortWithANetworkOrAnotherProgram(t *testing.T) {
	const host = "127.0.0.1"
	var rs reservations
	l, r, err := rs.listen(host, "0")
	require.NoError(t, err)
	port := l.Addr().(*net.TCPAddr).Port
	l.Close()
	_, err = ReserveForProgram(host, port)
	require.ErrorIs(t, err, syscall.EADDRINUSE, "only the mark is left")
	rs.close()

	release, err := ReserveForProgram(host, port)
	require.NoError(t, err)
	defer release()
	_, err = ReserveForProgram(host, port)
	require.ErrorIs(t, err, syscall.EADDRINUSE)
	_, _, err = new(reservations).listenLocked(host, r.port, true)
	require.ErrorIs(t, err, syscall.EADDRINUSE)
	require.NoError(t, checkFree(host, r.port), "the program can listen")
}
