package machine

import (
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// A failOnceListener fails one Accept, as when the process has too many files open.
type failOnceListener struct {
	net.Listener
	failed bool
}

func (l *failOnceListener) Accept() (net.Conn, error) {
	if !l.failed {
		l.failed = true
		return nil, &net.OpError{Op: "accept", Net: "tcp", Err: syscall.EMFILE}
	}
	return l.Listener.Accept()
}

func TestMergeListeners_KeepsAcceptingAfterAnError(t *testing.T) {
	var ls [2]net.Listener
	for i := range ls {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		ls[i] = l
	}
	both := mergeListeners([]net.Listener{&failOnceListener{Listener: ls[0]}, ls[1]})
	defer both.Close()
	_, err := both.Accept()
	require.ErrorIs(t, err, syscall.EMFILE)
	for _, l := range ls {
		_, err := net.Dial("tcp", l.Addr().String())
		require.NoError(t, err)
		conn, err := both.Accept()
		require.NoError(t, err)
		require.Equal(t, l.Addr(), conn.LocalAddr())
		conn.Close()
	}
}
