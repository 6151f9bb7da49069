package trace

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/gate"
)

func TestTap_CostsNoAllocationWithoutAListener(t *testing.T) {
	for _, tap := range []Tap{new(Hub).Tap(nil), {}} {
		require.False(t, tap.On())
		require.Zero(t, testing.AllocsPerRun(10, func() { tap.Add(Entry{Kind: Appended, Topic: "orders"}) }))
	}
}

func TestTap_ReportsToEveryListenerUntilItsProcessEnds(t *testing.T) {
	var hub Hub
	process := gate.New()
	tap, heard := hub.Tap(process), 0
	hub.Listen(func(Entry) { heard++ })
	hub.Listen(func(Entry) { heard++ })
	tap.Add(Entry{})
	process.Shut()
	tap.Add(Entry{})
	require.Equal(t, 2, heard)
}

type memoryAddr string

func (memoryAddr) Network() string  { return "memory" }
func (a memoryAddr) String() string { return string(a) }

func TestClientName_PrefersTheLink(t *testing.T) {
	require.Equal(t, "ann", ClientName(memoryAddr(event.ClientNode("ann")+":7"), new("kgo")))
	require.Equal(t, "kgo", ClientName(memoryAddr("clients:7"), new("kgo")))
	require.Equal(t, Unnamed, ClientName(&net.TCPAddr{}, nil))
}
