package network

import (
	"context"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/gate"
)

func TestKill(t *testing.T) {
	for _, transport := range []string{"memory", "tcp"} {
		t.Run(transport, func(t *testing.T) {
			n := New(1)
			defer n.Close()
			client, server := pairOn(t, n, transport)
			address := server.LocalAddr().String()
			h := n.Host("broker-1")
			h.Kill()
			_, err := client.Read(make([]byte, 1))
			require.ErrorIs(t, err, syscall.ECONNRESET)
			_, err = server.Read(make([]byte, 1))
			require.ErrorIs(t, err, syscall.ECONNRESET)
			_, err = n.Host(Clients).DialContext(t.Context(), "tcp", address)
			require.ErrorIs(t, err, syscall.ECONNREFUSED)
			_, err = h.Listen("broker-1:9092", true)
			require.ErrorIs(t, err, net.ErrClosed, "a dead host does not listen")

			for range 20 { // at once, on the same address
				h.Revive()
				var l net.Listener
				if transport == "tcp" {
					l, err = h.ListenTCP(address, true)
				} else {
					l, err = h.Listen(address, true)
				}
				require.NoError(t, err)
				c, err := n.Host(Clients).DialContext(t.Context(), "tcp", address)
				require.NoError(t, err)
				s, err := l.Accept()
				require.NoError(t, err)
				_, err = s.Write([]byte("x"))
				require.NoError(t, err)
				_, err = c.Read(make([]byte, 1))
				require.NoError(t, err)
				h.Kill()
				_, err = l.Accept()
				require.ErrorIs(t, err, net.ErrClosed)
				c.Close()
			}
		})
	}
}

func TestAResetIsHeldWhileTheLinkIsCut(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, _ := pairOn(t, n, "memory")
		got := watch(client)
		heal := n.Cut(clients, broker)
		n.Host("broker-1").Kill()
		time.Sleep(time.Minute)
		require.Empty(t, got.list())
		heal()
		require.ErrorIs(t, got.end(), syscall.ECONNRESET)
	})
}

func TestPowerOffIsSilent(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, server := pairOn(t, n, "memory")
		h := n.Host("broker-1")
		g := gate.New()
		h.Attach(g)
		got := watch(client)
		h.PowerOff()
		g.Shut()
		_, err := server.Read(make([]byte, 1))
		require.ErrorIs(t, err, net.ErrClosed)
		server.Close()
		writeString(t, client, "anybody there?")
		time.Sleep(time.Hour)
		require.Empty(t, got.list())

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		began := time.Now()
		_, err = n.Host(Clients).DialContext(ctx, "tcp", "broker-1:9092")
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Equal(t, time.Second, time.Since(began))
		_, err = n.Host(Clients).DialContext(t.Context(), "tcp", "broker-1:9092")
		require.ErrorIs(t, err, syscall.ETIMEDOUT)

		h.Revive()
		require.ErrorIs(t, got.end(), syscall.ECONNRESET)
		_, err = n.Host(Clients).DialContext(t.Context(), "tcp", "broker-1:9092")
		require.ErrorIs(t, err, syscall.ECONNREFUSED)
	})
}

func TestEndedIncarnation_DoesNotNotifyPeers(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		h := n.Host("broker-1")
		g := gate.New()
		h.Attach(g)
		client, server := pairOn(t, n, "memory")
		got := watch(client)
		g.Shut()
		_, err := server.Write([]byte("x"))
		require.ErrorIs(t, err, gate.ErrShut)
		require.NoError(t, server.Close())
		time.Sleep(time.Minute)
		require.Empty(t, got.list(), "a host without power must not send EOF")
		h.PowerOff()
		time.Sleep(time.Minute)
		require.Empty(t, got.list())
		h.Revive()
		require.ErrorIs(t, got.end(), syscall.ECONNRESET)
	})
}

// A paused node's timeouts have all expired when it resumes. Its peers see the resulting closes only then.
func TestPausedNode_ClosesConnectionsOnResume(t *testing.T) {
	for name, c := range map[string]struct {
		leave func(h *Host, g *gate.Gate)
		err   error
	}{
		"resumed":   {func(_ *Host, g *gate.Gate) { g.Resume() }, io.EOF},
		"killed":    {func(h *Host, g *gate.Gate) { g.Shut(); h.Kill() }, syscall.ECONNRESET},
		"power off": {func(h *Host, g *gate.Gate) { g.Shut(); h.PowerOff() }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T, n *Network) {
				h, g := n.Host("broker-1"), gate.New()
				h.Attach(g)
				client, server := pairOn(t, n, "memory")
				got := watch(client)
				g.Pause()
				require.NoError(t, server.Close())
				require.NoError(t, server.Close())
				writeString(t, client, "still there?")
				time.Sleep(time.Minute)
				require.Empty(t, got.list())
				c.leave(h, g)
				require.ErrorIs(t, got.end(), c.err)
				h.Revive()
				require.Error(t, got.end())
			})
		})
	}
}

func TestATimeoutWaitsForTheEndOfAPause(t *testing.T) {
	for name, wait := range map[string]func(c net.Conn) error{
		"read":  func(c net.Conn) error { _, err := c.Read(make([]byte, 1)); return err },
		"write": func(c net.Conn) error { _, err := c.Write(make([]byte, 2*pipeLimit)); return err },
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T, n *Network) {
				g := gate.New()
				n.Host("broker-1").Attach(g)
				_, server := pairOn(t, n, "memory")
				began := time.Now()
				require.NoError(t, server.SetDeadline(began.Add(time.Second)))
				time.AfterFunc(time.Second/2, g.Pause)
				time.AfterFunc(time.Minute, g.Resume)
				requireTimeout(t, wait(server))
				require.Equal(t, time.Minute, time.Since(began))
			})
		})
	}
}

func TestPauseHoldsEveryByte(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		h := n.Host("broker-1")
		g := gate.New()
		h.Attach(g)
		client, server := pairOn(t, n, "memory")
		atServer, atClient := watch(server), watch(client)
		var wrote atomic.Bool
		g.Pause()
		writeString(t, client, "hello")
		go func() {
			server.Write([]byte("you"))
			wrote.Store(true)
		}()
		c, err := n.Host(Clients).DialContext(t.Context(), "tcp", "broker-1:9092")
		require.NoError(t, err, "its kernel still accepts: it is not dead")
		defer c.Close()
		time.Sleep(time.Minute)
		require.Empty(t, atServer.list())
		require.Empty(t, atClient.list())
		require.False(t, wrote.Load())
		g.Resume()
		require.Equal(t, []arrived{{"hello", time.Minute}}, atServer.list())
		require.Equal(t, []arrived{{"you", time.Minute}}, atClient.list())
	})
}
