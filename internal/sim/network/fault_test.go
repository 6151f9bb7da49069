package network

import (
	"context"
	"io"
	"net"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// inVirtualTime runs f on a fresh network in a synctest bubble.
func inVirtualTime(t *testing.T, f func(t *testing.T, n *Network)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		n := New(1)
		defer n.Close()
		f(t, n)
	})
}

// arrivals records what a connection delivers, and when, until the connection ends.
type arrivals struct {
	mu   sync.Mutex
	came []arrived
	err  error
}

type arrived struct {
	what  string
	after time.Duration
}

func watch(c net.Conn) *arrivals {
	a, began := &arrivals{}, time.Now()
	go func() {
		buf := make([]byte, 1<<20)
		for {
			n, err := c.Read(buf)
			a.mu.Lock()
			if n > 0 {
				a.came = append(a.came, arrived{string(buf[:n]), time.Since(began)})
			}
			if err != nil {
				a.err = err
				a.came = append(a.came, arrived{"end", time.Since(began)})
				a.mu.Unlock()
				return
			}
			a.mu.Unlock()
		}
	}()
	return a
}

func (a *arrivals) list() []arrived {
	synctest.Wait()
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.came
}

func (a *arrivals) end() error {
	synctest.Wait()
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.err
}

func writeString(t *testing.T, c net.Conn, what string) {
	t.Helper()
	_, err := c.Write([]byte(what))
	require.NoError(t, err)
}

var clients, broker = []string{Clients}, []string{"broker-1"}

func TestCutHoldsAndHealDelivers(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, server := pairOn(t, n, "memory")
		atServer, atClient := watch(server), watch(client)
		heal := n.Cut(clients, broker)
		writeString(t, client, "hello")
		writeString(t, server, "you")
		client.Close() // the end of the stream is held too
		time.Sleep(time.Minute)
		require.Empty(t, atServer.list())
		heal()
		heal()
		require.Equal(t, []arrived{{"hello", time.Minute}, {"end", time.Minute}}, atServer.list())
		require.Equal(t, io.EOF, atServer.end())
		require.ErrorIs(t, atClient.end(), net.ErrClosed)
	})
}

func TestOneWayCutsOneWay(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, server := pairOn(t, n, "memory")
		atServer, atClient := watch(server), watch(client)
		heal := n.OneWay(broker, clients)
		writeString(t, client, "hello")
		writeString(t, server, "you")
		time.Sleep(time.Second)
		require.Len(t, atServer.list(), 1)
		require.Empty(t, atClient.list())
		heal()
		require.Len(t, atClient.list(), 1)
	})
}

func TestCutsOverlap(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, server := pairOn(t, n, "memory")
		atServer := watch(server)
		first, second := n.Cut(clients, broker), n.Cut(broker, clients)
		writeString(t, client, "hello")
		first()
		first() // healing twice does not heal the other cut
		require.Empty(t, atServer.list())
		second()
		require.Len(t, atServer.list(), 1)
	})
}

func TestAFullPipeMakesItsWriterWaitThroughACut(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, server := pairOn(t, n, "memory")
		heal := n.Cut(clients, broker)
		written := make(chan int)
		go func() {
			m, _ := client.Write(make([]byte, 3*pipeLimit))
			written <- m
		}()
		synctest.Wait()
		select {
		case <-written:
			require.Fail(t, "the network keeps more than its limit")
		default:
		}
		heal()
		go io.Copy(io.Discard, server)
		require.Equal(t, 3*pipeLimit, <-written)
	})
}

func TestLoss_ResetsConnectionsDependingOnTheSeed(t *testing.T) {
	lives := func(t *testing.T) (lived time.Duration) {
		inVirtualTime(t, func(t *testing.T, n *Network) {
			client, server := pairOn(t, n, "memory")
			heal := n.Loss(clients, broker, 0.5)
			began := time.Now()
			_, err := server.Read(make([]byte, 1))
			require.ErrorIs(t, err, syscall.ECONNRESET)
			_, err = client.Write([]byte("x"))
			require.ErrorIs(t, err, syscall.ECONNRESET)
			lived = time.Since(began)
			heal()
			heal()
		})
		return lived
	}
	first := lives(t)
	require.Equal(t, first, lives(t))
	require.Positive(t, first)
	require.Less(t, first, time.Minute)
}

func TestLoss_EachFaultHasItsOwnRandomSequence(t *testing.T) {
	lives := func(t *testing.T) (all []bool) {
		inVirtualTime(t, func(t *testing.T, n *Network) {
			client, _ := pairOn(t, n, "memory")
			for range 40 {
				heal := n.Loss(clients, broker, 0.1)
				time.Sleep(time.Second + lossTick/2)
				heal()
				_, err := client.Write([]byte("x"))
				all = append(all, err == nil)
			}
		})
		return all
	}
	first := lives(t)
	require.True(t, first[0], "the first fault spares the connection, or this test shows nothing")
	require.False(t, first[len(first)-1], "a later one does not")
	require.Equal(t, first, lives(t), "the seed decides")
}

func TestADialWaitsForTheHeal(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		_, err := n.Host("broker-1").Listen("broker-1:9092", false)
		require.NoError(t, err)
		heal := n.OneWay(broker, clients) // the reply to the handshake is held
		time.AfterFunc(3*time.Second, heal)
		began := time.Now()
		c, err := n.Host(Clients).DialContext(t.Context(), "tcp", "broker-1:9092")
		require.NoError(t, err)
		require.Equal(t, 3*time.Second, time.Since(began))
		c.Close()
	})
}

func TestADialIsOverWhenItsLatencyIsHealed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		_, err := n.Host("broker-1").Listen("broker-1:9092", false)
		require.NoError(t, err)
		n.Latency(clients, broker, time.Second, 0)
		heal := n.Latency(clients, broker, 50*time.Second, 0)
		time.AfterFunc(time.Second, n.Cut([]string{"broker-2"}, []string{"broker-3"})) // changes nothing
		time.AfterFunc(10*time.Second, heal)
		began := time.Now()
		c, err := n.Host(Clients).DialContext(t.Context(), "tcp", "broker-1:9092")
		require.NoError(t, err)
		require.Equal(t, 10*time.Second, time.Since(began), "its two seconds are over")
		c.Close()
	})
}

func TestAFullAcceptQueueMakesDialsWait(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		l, err := n.Host("broker-1").Listen("broker-1:9092", false)
		require.NoError(t, err)
		var open []net.Conn
		dial := func(d time.Duration) error {
			ctx, cancel := context.WithTimeout(t.Context(), d)
			defer cancel()
			c, err := n.Host(Clients).DialContext(ctx, "tcp", "broker-1:9092")
			if err == nil {
				open = append(open, c)
			}
			return err
		}
		for range backlog {
			require.NoError(t, dial(time.Second))
		}
		require.ErrorIs(t, dial(time.Second), context.DeadlineExceeded)
		time.AfterFunc(time.Second, func() { l.Accept() })
		require.NoError(t, dial(time.Minute))
		require.NoError(t, l.Close())
		_, err = open[5].Read(make([]byte, 1))
		require.ErrorIs(t, err, syscall.ECONNRESET, "the connection was never accepted")
	})
}

func TestWrongAddresses(t *testing.T) {
	n := New(1)
	defer n.Close()
	h := n.Host("broker-1")
	for _, address := range []string{"", "broker-1", "broker-1:", ":9092", "broker-2:9092"} {
		_, err := h.Listen(address, false)
		require.Error(t, err, address)
	}
	_, err := h.Listen("broker-1:9092", false)
	require.NoError(t, err)
	_, err = h.Listen("broker-1:9092", false)
	require.ErrorIs(t, err, syscall.EADDRINUSE)
	for _, address := range []string{"", "nowhere", "nowhere:1"} {
		_, err := h.DialContext(t.Context(), "tcp", address)
		require.Error(t, err, address)
	}
	_, err = h.DialContext(t.Context(), "tcp", "broker-1:1")
	require.ErrorIs(t, err, syscall.ECONNREFUSED)
	require.NoError(t, n.Close())
	_, err = h.DialContext(t.Context(), "tcp", "broker-1:9092")
	require.ErrorIs(t, err, net.ErrClosed)
	_, err = h.Listen("broker-1:9093", false)
	require.ErrorIs(t, err, net.ErrClosed)
	n.Cut(clients, broker)() // nothing to do, nothing breaks
}

func TestWhatHasArrivedOutlivesAReset(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, server := pairOn(t, n, "memory")
		writeString(t, server, "arrived,")
		n.Latency(clients, broker, time.Second, 0)
		writeString(t, server, "under way")
		n.Host("broker-1").Kill()
		got := make([]byte, 100)
		m, err := client.Read(got)
		require.NoError(t, err)
		require.Equal(t, "arrived,", string(got[:m]))
		_, err = client.Read(got)
		require.ErrorIs(t, err, syscall.ECONNRESET)
	})
}
