package network

import (
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/gate"
)

// A dying process closes its connections before or after its host is killed. Either way the peer
// learns of the reset.
func TestKill_PeerSeesTheReset(t *testing.T) {
	for name, closedFirst := range map[string]bool{"closed, then killed": true, "killed, then closed": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := New(1)
				defer n.Close()
				g := gate.New()
				n.Host("a").Attach(gate.New())
				n.Host("b").Attach(g)
				l, err := n.Host("a").Listen("a:1", true)
				require.NoError(t, err)
				c, err := n.Host("b").DialContext(t.Context(), "tcp", "a:1")
				require.NoError(t, err)
				s, err := l.Accept()
				require.NoError(t, err)
				heard := make(chan error, 1)
				go func() { _, err := s.Read(make([]byte, 1)); heard <- err }()
				synctest.Wait()
				g.Shut()
				if closedFirst {
					c.Close()
				}
				n.Host("b").Kill()
				c.Close()
				synctest.Wait()
				select {
				case err := <-heard:
					require.ErrorIs(t, err, syscall.ECONNRESET)
				default:
					s.Close()
					require.Fail(t, "the peer did not see the reset")
				}
			})
		})
	}
}
