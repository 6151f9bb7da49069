package brokertest

import (
	"fmt"
	"sync"
)

// maxPanics is how many stacks a test prints. A client that retries can cause the same panic many times.
const maxPanics = 3

// panics collects the panics that brokers have recovered from. A client sees only UNKNOWN_SERVER_ERROR
// and may retry, so the test could otherwise pass.
type panics struct {
	mu    sync.Mutex
	first []error
	more  int
}

func (p *panics) add(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.first) < maxPanics {
		p.first = append(p.first, err)
	} else {
		p.more++
	}
}

// take returns the panics since the last call.
func (p *panics) take() []error {
	p.mu.Lock()
	defer p.mu.Unlock()
	errs := p.first
	if p.more > 0 {
		errs = append(errs, fmt.Errorf("further panics in request handlers: %d", p.more))
	}
	p.first, p.more = nil, 0
	return errs
}
