package shell

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/faults"
)

// An undoer ends the faults that were given a duration, as in "kill 2 for 5s".
type undoer struct {
	warn    func(error)
	ctx     context.Context // ends with close
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu       sync.Mutex
	commands map[string]int // by node: how many commands have changed its process
}

func newUndoer(warn func(error)) *undoer {
	u := &undoer{warn: warn, commands: map[string]int{}}
	u.ctx, u.cancel = context.WithCancel(context.Background())
	return u
}

// processChanged records that a command has decided whether a node runs. No earlier fault resumes or starts the node
// after that.
func (u *undoer) processChanged(n faults.Node) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.commands[n.Name()]++
}

// A timedFault is one fault that has a duration.
type timedFault struct {
	*undoer
	node faults.Node // nil if the target is no single node
	seen int         // the node's entry in commands when the fault had been injected
}

// undoAfter undoes the fault's effect in the background.
func (f *timedFault) undoAfter(d time.Duration, effect faults.Effect) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ctx.Err() != nil {
		return
	}
	if f.node != nil {
		f.seen = f.commands[f.node.Name()]
	}
	f.running.Go(func() {
		if clock.Sleep(f.ctx, d) != nil {
			return
		}
		if effect.Heal(); f.ownsProcess() {
			effect.Recover(f.ctx)
		}
	})
}

// ownsProcess reports whether the fault may still resume or start its node.
func (f *timedFault) ownsProcess() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.node != nil && f.ctx.Err() == nil && f.commands[f.node.Name()] == f.seen
}

func (f *timedFault) ensureUp(n faults.Node) {
	if n.Process().Up() || !f.ownsProcess() {
		return
	}
	if err := n.Start(); err != nil && !errors.Is(err, brokersim.ErrClosed) && !n.Process().Up() && f.warn != nil {
		f.warn(fmt.Errorf("%s stays down after its fault: %w", n.Name(), err))
	}
}

func (u *undoer) close() {
	u.mu.Lock()
	u.cancel()
	u.mu.Unlock()
	u.running.Wait()
}
