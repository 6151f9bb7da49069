package network

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
)

const (
	firstPort             = 10_000
	defaultEphemeralStart = 32_768 // assumed start of the kernel's range if it cannot be read
	portTries             = 64
)

// listenFree listens on a free port of ip outside the range from which the kernel takes ports for
// outgoing connections, so that no such connection takes a broker's port between its death and its
// next start. If it finds none in portTries attempts, the kernel chooses the port.
func listenFree(network, ip string) (net.Listener, error) {
	limit := max(ephemeralStart(), firstPort+1000)
	for range portTries {
		port := firstPort + rand.IntN(limit-firstPort)
		if l, err := net.Listen(network, net.JoinHostPort(ip, strconv.Itoa(port))); err == nil {
			return l, nil
		}
	}
	return net.Listen(network, net.JoinHostPort(ip, "0"))
}

// ephemeralStart returns the first port that the kernel gives to outgoing connections.
func ephemeralStart() int {
	b, err := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range")
	if err != nil {
		return defaultEphemeralStart
	}
	var low, high int
	if _, err := fmt.Sscan(string(b), &low, &high); err != nil || low <= 0 {
		return defaultEphemeralStart
	}
	return low
}
