package rocketmq

import (
	"errors"
	"net"
	"strconv"
	"syscall"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/errno"
)

const (
	// VIPDistance is how far a broker's VIP port lies below the port in its route. Java clients up to 4.4 send there.
	VIPDistance = 2
	// freePortTries limits the search for a free port whose VIP port is free too.
	freePortTries = 16
)

// A ListenFunc opens a listener on host:port.
type ListenFunc func(address string) (net.Listener, error)

// Listeners are the ports of a gateway.
type Listeners struct {
	Main net.Listener
	VIP  net.Listener // may be nil
}

// Listen listens on an address and on its VIP port. If only the latter fails, it emits an event and succeeds.
func Listen(listen ListenFunc, address string, events event.Sink) (Listeners, error) {
	host, wanted, _ := net.SplitHostPort(address)
	for try := 1; ; try++ {
		main, err := listen(address)
		if err != nil {
			return Listeners{}, err
		}
		port := portOf(main) - VIPDistance
		vip, err := listenVIP(listen, host, port)
		if err == nil {
			return Listeners{main, vip}, nil
		}
		if wanted != "0" || try == freePortTries {
			reportNoVIPPort(events, port, err.Error())
			return Listeners{Main: main}, nil
		}
		main.Close()
	}
}

func listenVIP(listen ListenFunc, host string, port int) (net.Listener, error) {
	if port < 1 {
		return nil, errors.New("there is no such port")
	}
	l, err := listen(net.JoinHostPort(host, strconv.Itoa(port)))
	if errno.Is(err, syscall.EADDRINUSE) {
		return nil, errors.New("it is taken")
	}
	return l, err
}

func reportNoVIPPort(events event.Sink, port int, why string) {
	data := map[string]any{"port": port, "why": why}
	events.Emit(event.Event{Kind: event.RocketMQNoVIPPort, Node: Node, Part: -1, Data: data})
}

// YieldVIP closes the VIP listener if it has the port, which a new broker needs.
func (l *Listeners) YieldVIP(port int, events event.Sink) {
	if l.VIP == nil || portOf(l.VIP) != port {
		return
	}
	l.VIP.Close()
	l.VIP = nil
	reportNoVIPPort(events, port, "an added broker needs it")
}

// Close closes the listeners.
func (l Listeners) Close() {
	l.Main.Close()
	if l.VIP != nil {
		l.VIP.Close()
	}
}

func portOf(l net.Listener) int {
	_, text, _ := net.SplitHostPort(l.Addr().String())
	port, _ := strconv.Atoi(text)
	return port
}
