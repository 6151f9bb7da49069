package network

import (
	"io"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLatencyKeepsTheOrder(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, server := pairOn(t, n, "memory")
		heal := n.Latency(clients, broker, 100*time.Millisecond, 50*time.Millisecond)
		got := watch(server)
		want := ""
		for i := range 100 {
			writeString(t, client, string(rune('A'+i%26)))
			want += string(rune('A' + i%26))
			time.Sleep(time.Millisecond)
		}
		client.Close()
		time.Sleep(time.Second)
		all := ""
		for i, a := range got.list() {
			if a.what != "end" {
				all += a.what
			}
			if i == 0 {
				require.GreaterOrEqual(t, a.after, 100*time.Millisecond)
				require.Less(t, a.after, 150*time.Millisecond)
			}
		}
		require.Equal(t, want, all)
		require.Greater(t, len(got.list()), 10, "not all at the end")

		began := time.Now()
		c, err := n.Host(Clients).DialContext(t.Context(), "tcp", "broker-1:9092")
		require.NoError(t, err)
		require.GreaterOrEqual(t, time.Since(began), 200*time.Millisecond, "a dial is a round trip")
		heal()
		began = time.Now()
		c.Close()
		_, err = n.Host(Clients).DialContext(t.Context(), "tcp", "broker-1:9092")
		require.NoError(t, err)
		require.Zero(t, time.Since(began))
	})
}

func TestHealedLatencyDeliversWhatIsUnderWay(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, server := pairOn(t, n, "memory")
		got := watch(server)
		heal := n.Latency(clients, broker, time.Hour, 0)
		writeString(t, client, "late")
		time.Sleep(time.Second)
		require.Empty(t, got.list())
		heal()
		require.Equal(t, []arrived{{"late", time.Second}}, got.list())
	})
}

func TestHealingOneOfTwoDelaysDeliversWhatIsUnderWay(t *testing.T) {
	for name, other := range map[string]func(n *Network) (heal func()){
		"latency":   func(n *Network) func() { return n.Latency(clients, broker, time.Millisecond, 0) },
		"bandwidth": func(n *Network) func() { return n.Bandwidth(clients, broker, 4_000) },
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T, n *Network) {
				client, server := pairOn(t, n, "memory")
				got := watch(server)
				other(n)
				heal := n.Latency(clients, broker, time.Hour, time.Minute)
				writeString(t, client, "late")
				time.Sleep(time.Second)
				heal()
				time.Sleep(time.Millisecond)
				require.Len(t, got.list(), 1)
			})
		})
	}
}

func TestLatency_AddedLaterDoesNotDelayBytesInFlight(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, server := pairOn(t, n, "memory")
		got := watch(server)
		n.Latency(clients, broker, time.Second, 0)
		writeString(t, client, "first")
		time.Sleep(time.Second / 2)
		n.Latency(clients, broker, time.Hour, 0)()
		n.Latency(clients, broker, time.Hour, 0)
		time.Sleep(time.Minute)
		require.Equal(t, []arrived{{"first", time.Second}}, got.list())
	})
}

func TestBandwidth_HealedWhileALatencyRemains(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, server := pairOn(t, n, "memory")
		got := watch(server)
		n.Latency(clients, broker, time.Second, 0)
		heal := n.Bandwidth(clients, broker, 1)
		writeString(t, client, string(make([]byte, 4000)))
		time.Sleep(time.Minute)
		heal()
		writeString(t, client, "next")
		time.Sleep(time.Second)
		list := got.list()
		require.NotEmpty(t, list)
		require.Equal(t, time.Minute+time.Second, list[0].after)
	})
}

// Bytes that are still queued when the limit changes are sent at the new rate.
func TestBandwidth_ChangeAppliesToBytesInFlight(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, server := pairOn(t, n, "memory")
		got := watch(server)
		n.Bandwidth(clients, broker, 10)
		writeString(t, client, string(make([]byte, 100)))
		time.Sleep(5 * time.Second) // half of it
		heal := n.Bandwidth(clients, broker, 1)
		time.Sleep(10 * time.Second) // ten bytes more
		heal()
		writeString(t, client, "ten bytes.")
		time.Sleep(time.Minute)
		list := got.list()
		require.Len(t, list, 2)
		require.InDelta(t, 5+10+4, list[0].after.Seconds(), 0.001)
		require.InDelta(t, 5+10+4+1, list[1].after.Seconds(), 0.001)
	})
}

func TestOtherFaultsDoNotLiftABandwidth(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, server := pairOn(t, n, "memory")
		n.Bandwidth(clients, broker, 100_000)
		began := time.Now()
		go func() {
			for range 10 {
				client.Write(make([]byte, 100_000))
				n.Cut([]string{"broker-2"}, []string{"broker-3"})()
				n.Latency(clients, broker, 0, 0)() // on the same link
			}
			client.Close()
		}()
		got, err := io.Copy(io.Discard, server)
		require.NoError(t, err)
		require.EqualValues(t, 1_000_000, got)
		require.InDelta(t, 10, time.Since(began).Seconds(), 0.001)
	})
}

func TestBandwidthIsSharedByTheLink(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		n.Bandwidth(clients, broker, 1<<20)
		began := time.Now()
		var wg sync.WaitGroup
		broker := n.Host("broker-1")
		l, err := broker.Listen("broker-1:9092", false)
		require.NoError(t, err)
		for range 2 {
			c, err := n.Host(Clients).DialContext(t.Context(), "tcp", "broker-1:9092")
			require.NoError(t, err)
			s, err := l.Accept()
			require.NoError(t, err)
			wg.Go(func() {
				c.Write(make([]byte, 2<<20))
				c.Close()
			})
			wg.Go(func() { io.Copy(io.Discard, s) })
		}
		wg.Wait()
		require.InDelta(t, 4, time.Since(began).Seconds(), 0.01)
	})
}
