package external

import (
	"errors"
	"math/rand/v2"
	"sync"

	"github.com/brokersim/brokersim/internal/sim/network"
)

// A portPool chooses the ports on which programs listen. They are below the range from which the operating system
// chooses, so that no other socket takes one while its program is down.
type portPool struct {
	mu       sync.Mutex
	releases map[int]func() // by port
}

func (p *portPool) take() (int, error) {
	const first, count, attempts = 20_000, 10_000, 100
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.releases == nil {
		p.releases = map[int]func(){}
	}
	for range attempts {
		port := first + rand.IntN(count)
		if p.releases[port] != nil {
			continue
		}
		if release, err := network.ReserveForProgram(loopback, port); err == nil {
			p.releases[port] = release
			return port, nil
		}
	}
	return 0, errors.New("cannot find a free port for the program from 20000 to 29999")
}

func (p *portPool) release(port int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if release := p.releases[port]; release != nil {
		release()
		delete(p.releases, port)
	}
}
