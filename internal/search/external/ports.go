package external

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// A portPool chooses the ports on which programs listen. They are below the range from which the operating system
// chooses, so that no other socket takes one while its program is down.
type portPool struct{ taken sync.Map }

func (p *portPool) take() (int, error) {
	const first, count, attempts = 20_000, 10_000, 100
	for range attempts {
		port := first + rand.IntN(count)
		if _, taken := p.taken.LoadOrStore(port, true); taken {
			continue
		}
		if l, err := net.Listen("tcp", fmt.Sprint(loopback, ":", port)); err == nil {
			return port, l.Close()
		}
		p.release(port)
	}
	return 0, errors.New("cannot find a free port for the program from 20000 to 29999")
}

func (p *portPool) release(port int) { p.taken.Delete(port) }
