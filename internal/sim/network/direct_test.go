package network

import (
	"io"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/gate"
)

// directPair returns a connection whose server reads continuously and accepts every direct message.
func directPair(t *testing.T, n *Network) (client, server *conn) {
	n.Host(Clients).Attach(gate.New())
	n.Host("broker-1").Attach(gate.New())
	a, b := pairOn(t, n, "memory")
	client, server = a.(*conn), b.(*conn)
	server.AcceptParcels(func(any) bool { return true })
	require.False(t, client.SendParcel(1), "the server may be busy with earlier bytes")
	watch(server)
	synctest.Wait()
	require.True(t, client.SendParcel(1))
	return client, server
}

func TestDirectMessage_RejectedOnADisturbedConnection(t *testing.T) {
	for name, disturb := range map[string]func(*Network, *conn){
		"cut":        func(n *Network, _ *conn) { n.Cut(clients, broker) },
		"latency":    func(n *Network, _ *conn) { n.Latency(clients, broker, 1, 0) },
		"bandwidth":  func(n *Network, _ *conn) { n.Bandwidth(clients, broker, 1<<30) },
		"intercept":  func(n *Network, _ *conn) { n.Intercept(clients, broker, fetchKey, DropResponse) },
		"pause":      func(_ *Network, c *conn) { c.gate.Pause() },
		"death":      func(_ *Network, c *conn) { c.gate.Shut() },
		"kill":       func(_ *Network, c *conn) { c.host.Kill() },
		"power loss": func(_ *Network, c *conn) { c.host.PowerOff() },
		"close":      func(_ *Network, c *conn) { c.Close() },
	} {
		for end := range 2 {
			inVirtualTime(t, func(t *testing.T, n *Network) {
				client, server := directPair(t, n)
				defer server.gate.Resume()
				disturb(n, []*conn{client, server}[end])
				require.False(t, client.SendParcel(2), name)
				require.False(t, server.ReturnParcel(1), name)
			})
		}
	}
}

func TestDirectMessage_KeepsItsPlaceInTheStream(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, server := directPair(t, n)
		require.True(t, server.ReturnParcel(1))
		require.NoError(t, server.WriteBuffers(net.Buffers{[]byte("by"), []byte("tes")}))
		client.gate.Pause()
		time.AfterFunc(time.Minute, client.gate.Resume)
		began := time.Now()
		require.Equal(t, 1, client.AwaitParcel())
		require.Equal(t, time.Minute, time.Since(began), "a paused process reads nothing")

		require.False(t, server.ReturnParcel(2), "it would overtake the bytes")
		require.Nil(t, client.AwaitParcel())
		server.host.Kill()
		got, err := io.ReadAll(client)
		require.Equal(t, "bytes", string(got))
		require.ErrorIs(t, err, syscall.ECONNRESET)
		require.Nil(t, client.AwaitParcel())
	})
}
