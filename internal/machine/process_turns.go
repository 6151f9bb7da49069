package machine

// Operations on a process take turns, and one that ends it at once does not wait for a farewell.

import (
	"context"
	"errors"
)

// hold waits until no other operation holds verb, and holds it until release is called.
func (p *Process[R]) hold() (release func()) {
	p.verb <- struct{}{}
	return func() { <-p.verb }
}

// seize is hold for an operation that ends the process at once. If another one is just ending it in
// good order, that one gives up.
func (p *Process[R]) seize() (release func()) {
	p.mu.Lock()
	p.urgent++
	if p.interrupt != nil {
		p.interrupt()
	}
	p.mu.Unlock()
	release = p.hold()
	p.mu.Lock()
	p.urgent--
	p.mu.Unlock()
	return release
}

// errSeized is why an operation gave up. The one that it gave way to ends the process.
var errSeized = errors.New("it was ended at once meanwhile")

// untilSeized returns a context for the operation that holds verb. It ends with errSeized as its
// cause when seize is called, until done is.
func (p *Process[R]) untilSeized(ctx context.Context) (_ context.Context, done func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	g := p.gate
	p.interrupt = func() {
		g.Shut() // it must not even sync its disk any more
		cancel(errSeized)
	}
	if p.urgent > 0 {
		p.interrupt()
	}
	return ctx, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.interrupt = nil
		cancel(nil)
	}
}
