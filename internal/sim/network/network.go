package network

import (
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
)

// A Network owns every host, link and connection. Its methods are safe for concurrent use. It has
// no goroutine of its own; Close joins those that faults need.
type Network struct {
	seed   uint64
	losses atomic.Uint64 // how many Loss faults there have been; gives each its own random sequence
	wg     sync.WaitGroup

	reserved reservations // the TCP ports

	mu        sync.Mutex
	hosts     map[string]*Host
	links     map[[2]string]*link
	listeners map[string]*listener // memory addresses
	faults    []*fault
	tcpDials  []*tcpDial
	changed   chan struct{} // closed and replaced when waiting dials should try again
	closed    bool
	ports     int // the number of the last connection; if in memory, also its ephemeral port
}

// New returns a network without hosts or faults. The seed determines jitter and loss.
func New(seed uint64) *Network {
	return &Network{
		seed:      seed,
		hosts:     make(map[string]*Host),
		links:     make(map[[2]string]*link),
		listeners: make(map[string]*listener),
		changed:   make(chan struct{}),
		ports:     49151,
	}
}

// Host returns the host with the given name, which is created on first use.
func (n *Network) Host(name string) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.hostLocked(name)
}

func (n *Network) hostLocked(name string) *Host {
	h := n.hosts[name]
	if h == nil {
		h = &Host{net: n, name: name, ends: make(map[endpoint]struct{}), tcp: make(map[*tcpListener]struct{})}
		n.hosts[name] = h
	}
	return h
}

// Close heals every fault, resets every connection and waits for all goroutines of the network. No
// gate may be paused any more.
func (n *Network) Close() error {
	n.mu.Lock()
	n.closed = true
	faults := n.faults
	n.faults = nil
	hosts := slices.Collect(maps.Values(n.hosts))
	n.mu.Unlock()
	for _, f := range faults {
		f.end()
	}
	n.applyFaults()
	n.reserved.close()
	for _, h := range hosts {
		h.Kill()
	}
	n.wg.Wait()
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.links) // a client may keep one of its connections, and through it the network
	return nil
}

// link returns the link from one host to another.
func (n *Network) link(from, to string) *link {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.linkLocked(from, to)
}

func (n *Network) linkLocked(from, to string) *link {
	key := [2]string{from, to}
	l := n.links[key]
	if l == nil {
		l = &link{network: n, from: from, to: to, pipes: make(map[*pipe]struct{}),
			rng: rand.New(rand.NewPCG(n.seed, uint64(len(n.links))))}
		l.faultState.Store(n.faultStateLocked(from, to))
		n.links[key] = l
	}
	return l
}

// wakeDialsLocked makes every waiting dial try again.
func (n *Network) wakeDialsLocked() {
	close(n.changed)
	n.changed = make(chan struct{})
}
