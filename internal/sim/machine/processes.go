package machine

import (
	"errors"
	"net"
	"sync"
)

// Processes are processes that start together, and end together.
type Processes []*Process

// Prepare opens the listeners of all processes, so that a port that is taken is found before
// anything runs.
func (ps Processes) Prepare() (*Prepared, error) {
	all := &Prepared{processes: ps}
	for _, p := range ps {
		r, err := p.prepare()
		if err != nil {
			all.CloseUnlessStarted()
			return nil, err
		}
		all.ready, all.listeners = append(all.ready, r), append(all.listeners, r.listeners...)
	}
	return all, nil
}

// Close ends all processes for good.
func (ps Processes) Close() error {
	return runConcurrently(len(ps), func(i int) error { return ps[i].Close() })
}

// Prepared processes have open listeners but do not run yet, so incoming connections wait.
type Prepared struct {
	processes Processes
	ready     []preparedIncarnation
	listeners []net.Listener // owned by the Prepared until Start
}

// Start starts the processes.
func (p *Prepared) Start() error {
	p.listeners = nil
	return runConcurrently(len(p.ready), func(i int) error { return p.processes[i].launch(p.ready[i]) })
}

// CloseUnlessStarted closes the listeners, unless the processes have been started.
func (p *Prepared) CloseUnlessStarted() { closeAll(p.listeners) }

// runConcurrently calls f for 0 to n-1 concurrently and returns when every call has returned.
func runConcurrently(n int, f func(int) error) error {
	errs := make([]error, n)
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { errs[i] = f(i) })
	}
	wg.Wait()
	return errors.Join(errs...)
}
