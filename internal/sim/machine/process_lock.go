package machine

// Operations on a process are serialized, but Kill and PowerOff abort a graceful shutdown instead of waiting for it.

import (
	"context"
	"errors"
)

// lock waits for opLock, and holds it until release is called.
func (p *Process) lock() (release func()) {
	p.opLock <- struct{}{}
	return func() { <-p.opLock }
}

// preempt is like lock, for an operation that ends the process at once. It first aborts a graceful shutdown that
// is in progress.
func (p *Process) preempt() (release func()) {
	p.mu.Lock()
	p.pendingKills++
	if p.interrupt != nil {
		p.interrupt()
	}
	p.mu.Unlock()
	release = p.lock()
	p.mu.Lock()
	p.pendingKills--
	p.mu.Unlock()
	return release
}

// errPreempted is the error of a graceful shutdown that was aborted. The preempting operation ends the process.
var errPreempted = errors.New("it was killed or powered off meanwhile")

// untilPreempted returns a context for the operation that holds opLock. If preempt is called before done, the
// context is cancelled with errPreempted as its cause.
func (p *Process) untilPreempted(ctx context.Context) (_ context.Context, done func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	g := p.gate
	p.interrupt = func() {
		g.Shut() // it must not even sync its disk any more
		cancel(errPreempted)
	}
	if p.pendingKills > 0 {
		p.interrupt()
	}
	return ctx, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.interrupt = nil
		cancel(nil)
	}
}
