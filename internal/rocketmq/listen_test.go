package rocketmq

import (
	"net"
	"net/netip"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
)

// fakePorts is a machine on which port 98 is taken, and whose free ports are 100, 200 and so on.
type fakePorts struct {
	event.Sink
	lastFree int
	closed   []int
	events   []event.Event
}

func (p *fakePorts) Emit(events ...event.Event) { p.events = append(p.events, events...) }

func (p *fakePorts) listen(address string) (net.Listener, error) {
	port := int(netip.MustParseAddrPort(address).Port())
	switch port {
	case 98:
		return nil, syscall.EADDRINUSE
	case 0:
		p.lastFree += 100
		port = p.lastFree
	}
	return fakeListener{ports: p, port: port}, nil
}

type fakeListener struct {
	net.Listener
	ports *fakePorts
	port  int
}

func (l fakeListener) Addr() net.Addr { return &net.TCPAddr{Port: l.port} }

func (l fakeListener) Close() error {
	l.ports.closed = append(l.ports.closed, l.port)
	return nil
}

func TestListen_ReportsATakenVIPPort(t *testing.T) {
	var ports fakePorts
	l, err := Listen(ports.listen, "127.0.0.1:100", &ports)
	require.NoError(t, err)
	require.Nil(t, l.VIP)
	require.Len(t, ports.events, 1)
	require.Contains(t, event.Narrate(ports.events[0]), "port 98 (it is taken)")
}

func TestListen_ChoosesAFreePairOfPorts(t *testing.T) {
	var ports fakePorts
	l, err := Listen(ports.listen, "127.0.0.1:0", &ports)
	require.NoError(t, err)
	require.Equal(t, []int{200, 198}, []int{portOf(l.Main), portOf(l.VIP)})
	require.Equal(t, []int{100}, ports.closed)
	require.Empty(t, ports.events)
}
