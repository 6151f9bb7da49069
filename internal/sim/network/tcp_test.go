package network

import (
	"io"
	"net"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/gate"
)

// requireSilent requires that c delivers nothing for a while.
func requireSilent(t *testing.T, c net.Conn) {
	t.Helper()
	require.NoError(t, c.SetReadDeadline(time.Now().Add(50*time.Millisecond)))
	_, err := c.Read(make([]byte, 1))
	requireTimeout(t, err)
	require.NoError(t, c.SetReadDeadline(time.Time{}))
}

func expect(t *testing.T, c net.Conn, what string) {
	t.Helper()
	got := make([]byte, len(what))
	_, err := io.ReadFull(c, got)
	require.NoError(t, err)
	require.Equal(t, what, string(got))
}

func TestSocketsObeyCuts(t *testing.T) {
	n := New(1)
	defer n.Close()
	client, server := pairOn(t, n, "tcp")
	got := make([]byte, 5)
	waiting := readInSocket(server, got)
	heal := n.Cut(clients, broker)
	writeString(t, client, "hello")
	writeString(t, server, "you")
	requireSilent(t, client)
	select {
	case <-waiting:
		require.Fail(t, "bytes came through a cut")
	default:
	}
	heal()
	require.NoError(t, <-waiting)
	require.Equal(t, "hello", string(got))
	expect(t, client, "you")
	writeString(t, client, "again")
	expect(t, server, "again")
}

func TestSocketsEndWhileTheLinkIsCut(t *testing.T) {
	for name, end := range map[string]func(n *Network, server net.Conn){
		"closed": func(n *Network, server net.Conn) { server.Close() },
		"killed": func(n *Network, server net.Conn) { n.Host("broker-1").Kill() },
	} {
		t.Run(name, func(t *testing.T) {
			n := New(1)
			defer n.Close()
			client, server := pairOn(t, n, "tcp")
			read := readInSocket(server, make([]byte, 1))
			heal := n.Cut(clients, broker)
			end(n, server)
			require.Error(t, <-read)
			_, err := server.Write([]byte("x"))
			require.Error(t, err)
			requireSilent(t, client)
			heal()
			_, err = client.Read(make([]byte, 1))
			if name == "closed" {
				require.Equal(t, io.EOF, err)
			} else {
				require.ErrorIs(t, err, syscall.ECONNRESET)
			}
		})
	}
}

func TestAResetArrivesWhileAFaultBegins(t *testing.T) {
	n := New(1)
	defer n.Close()
	client, server := pairOn(t, n, "tcp")
	read := readInSocket(server, make([]byte, 1))
	n.Latency(clients, broker, time.Millisecond, 0)
	reset(t, client)
	require.ErrorIs(t, <-read, syscall.ECONNRESET)
}

// A client's bytes arrive even if it has closed its socket with responses unread, which causes a reset.
func TestAResetDoesNotOvertakeWhatIsHeld(t *testing.T) {
	n := New(1)
	defer n.Close()
	client, server := pairOn(t, n, "tcp")
	release := make(chan struct{})
	n.Intercept(clients, broker, metadataKey, HoldRequest(release))
	held := request(metadataKey, 1, "held")
	writeString(t, client, string(held))
	requireSilent(t, server)
	reset(t, client)
	requireSilent(t, server)
	close(release)
	expect(t, server, string(held))
	_, err := server.Read(make([]byte, 1))
	require.ErrorIs(t, err, syscall.ECONNRESET)
}

// reset closes a real socket as the kernel does if there are unread bytes.
func reset(t *testing.T, c net.Conn) {
	t.Helper()
	require.NoError(t, c.(*socket).Conn.(*net.TCPConn).SetLinger(0))
	require.NoError(t, c.Close())
}

func TestSocketsStaySilentWhileTheirHostHasNoPower(t *testing.T) {
	n := New(1)
	defer n.Close()
	client, server := pairOn(t, n, "tcp")
	h := n.Host("broker-1")
	address := server.LocalAddr().String()
	h.PowerOff()
	_, err := server.Read(make([]byte, 1))
	require.ErrorIs(t, err, net.ErrClosed)
	server.Close()
	writeString(t, client, "anybody there?")
	requireSilent(t, client)
	late, err := net.Dial("tcp", address) // the kernel accepts, but the host never responds
	require.NoError(t, err)
	writeString(t, late, "hello?")
	requireSilent(t, late)

	h.Revive()
	for _, c := range []net.Conn{client, late} {
		_, err = c.Read(make([]byte, 1))
		require.ErrorIs(t, err, syscall.ECONNRESET)
	}
	l, err := h.ListenTCP(address, true)
	require.NoError(t, err)
	require.NoError(t, l.Close())
	_, err = net.Dial("tcp", address)
	require.ErrorIs(t, err, syscall.ECONNREFUSED)
}

func TestSocketsOfAnEndedIncarnationAreSilent(t *testing.T) {
	n := New(1)
	defer n.Close()
	h := n.Host("broker-1")
	g := gate.New()
	h.Attach(g)
	l, err := h.ListenTCP("127.0.0.1:0", true)
	require.NoError(t, err)
	client, err := net.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	server, err := l.Accept()
	require.NoError(t, err)
	g.Shut()
	server.Close()
	l.Close()
	requireSilent(t, client)
	late, err := net.Dial("tcp", l.Addr().String())
	require.NoError(t, err, "not a refusal")
	requireSilent(t, late)
	h.Kill()
	_, err = client.Read(make([]byte, 1))
	require.ErrorIs(t, err, syscall.ECONNRESET)
	_, err = net.Dial("tcp", l.Addr().String())
	require.ErrorIs(t, err, syscall.ECONNREFUSED)
}

func TestPausedSockets(t *testing.T) {
	n := New(1)
	defer n.Close()
	g := gate.New()
	n.Host("broker-1").Attach(g)
	client, server := pairOn(t, n, "tcp")
	go func() {
		b := make([]byte, 5)
		io.ReadFull(server, b)
		server.Write(b)
	}()
	g.Pause()
	writeString(t, client, "hello")
	requireSilent(t, client)
	g.Resume()
	expect(t, client, "hello")
	g.Pause()
	require.NoError(t, server.Close())
	requireSilent(t, client)
	g.Resume()
	_, err := client.Read(make([]byte, 1))
	require.Equal(t, io.EOF, err)
}

func TestSocketsObeyLatencyAndBandwidth(t *testing.T) {
	n := New(1)
	defer n.Close()
	client, server := pairOn(t, n, "tcp")
	go io.Copy(server, server)
	began := time.Now()
	heal := n.Latency(clients, broker, 30*time.Millisecond, 0)
	writeString(t, client, "there and back")
	expect(t, client, "there and back")
	require.GreaterOrEqual(t, time.Since(began), 60*time.Millisecond)
	heal()
	n.Bandwidth(clients, broker, 1<<20)
	began = time.Now()
	go client.Write(make([]byte, 100<<10))
	_, err := io.ReadFull(client, make([]byte, 100<<10))
	require.NoError(t, err)
	require.GreaterOrEqual(t, time.Since(began), 100*time.Millisecond)
}

func TestFreePort_IsOutsideTheEphemeralRange(t *testing.T) {
	n := New(1)
	defer n.Close()
	for range 10 {
		l, err := n.Host("broker-1").ListenTCP("127.0.0.1:0", true)
		require.NoError(t, err)
		_, p, err := net.SplitHostPort(l.Addr().String())
		require.NoError(t, err)
		port, err := strconv.Atoi(p)
		require.NoError(t, err)
		require.GreaterOrEqual(t, port, firstPort)
		require.Less(t, port, ephemeralStart())
	}
	_, err := n.Host("broker-1").ListenTCP("127.0.0.1:notaport", true)
	require.Error(t, err)
	_, err = n.Host("broker-1").ListenTCP("127.0.0.1", true)
	require.Error(t, err)
}

// readInSocket starts a Read into b, and returns once that Read is blocked in the socket, so that the test can
// inject a fault during the Read.
func readInSocket(c net.Conn, b []byte) (done <-chan error) {
	read := make(chan error)
	go func() {
		_, err := io.ReadFull(c, b)
		read <- err
	}()
	for !waitsInSocket() {
		runtime.Gosched()
	}
	return read
}

// waitsInSocket reports whether a read of readInSocket waits for a socket.
func waitsInSocket() bool {
	stacks := make([]byte, 1<<20)
	stacks = stacks[:runtime.Stack(stacks, true)]
	for _, stack := range strings.Split(string(stacks), "\n\n") {
		if strings.Contains(stack, "[IO wait]") && strings.Contains(stack, "readInSocket.func") && strings.Contains(stack, "io.ReadFull") {
			return true
		}
	}
	return false
}
