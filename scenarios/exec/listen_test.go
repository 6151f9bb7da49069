package exec

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// useRealSockets sends a byte through a TCP socket and a Unix socket of the operating system.
func useRealSockets(r *brokertest.Run) {
	for protocol, address := range map[string]string{"tcp": "127.0.0.1:0", "unix": filepath.Join(r.TempDir(), "s")} {
		l, err := net.Listen(protocol, address)
		require.NoError(r, err)
		defer l.Close()
		require.Implements(r, (*syscall.Conn)(nil), l)
		client, err := net.Dial(protocol, l.Addr().String())
		require.NoError(r, err)
		_, err = client.Write([]byte("x"))
		require.NoError(r, err)
		client.Close()
		server, err := l.Accept()
		require.NoError(r, err)
		got, err := io.ReadAll(server)
		server.Close()
		require.NoError(r, err)
		require.Equal(r, "x", string(got))
	}
}

// These stories pass with and without the overlay.
func TestGo_Listens(t *testing.T) {
	for name, story := range map[string]func(*brokertest.Run){
		"before": func(r *brokertest.Run) { useRealSockets(r); start(r) },
		"after":  func(r *brokertest.Run) { start(r); useRealSockets(r) },
		"program": func(r *brokertest.Run) {
			start(r)
			<-r.Go("app", func(context.Context, *brokertest.Program) error { useRealSockets(r); return nil })
		},
	} {
		t.Run(name, func(t *testing.T) { brokertest.Replay(t, story, "") })
	}
}

func TestStory_ServesBeforeItsFirstExec(t *testing.T) {
	replay(t, "", func(r *brokertest.Run) {
		server := httptest.NewServer(http.NotFoundHandler())
		defer server.Close()
		time.Sleep(time.Second)
		<-r.Exec("app", func() { require.Contains(r, get(http.DefaultClient, server.URL), "404") })
	})
}

func TestStory_WithExecMustStartBeforeItListens(t *testing.T) {
	clustertest.NeedOverlay(t)
	require.Contains(t, clustertest.FailureOf(t, func() {
		brokertest.Replay(t, func(r *brokertest.Run) {
			_, _ = net.Listen("tcp", "127.0.0.1:0")
			start(r)
			r.Exec("app", func() {})
		}, "")
	}), "call Start first")
}
