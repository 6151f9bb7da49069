// Package observer defines the one way in which a node tells others what it does. A broker or a coordinator node gets
// its [Hooks] in its configuration, and passes each hook to the components that call it.
package observer

import (
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/check/sharecheck"
	"github.com/brokersim/brokersim/internal/observe/consumption"
	"github.com/brokersim/brokersim/internal/observe/trace"
)

// Hooks are the observer of one node. Each hook is optional, so the zero value observes nothing. A node calls its hooks
// concurrently and may hold locks, so a hook must not block or call the node.
type Hooks struct {
	// Events receives decisions and failures, which are rare.
	Events event.Sink
	// Trace receives an entry for each batch, for the viewer. A node calls Trace.On before it builds an entry.
	Trace trace.Tap

	// Only brokers call the following hooks.

	// Consumers is notified of the assignments, fetches and commits of consumers.
	Consumers consumption.Observer
	// ShareStep is called for each step of a share partition, in order for one share partition on one broker.
	ShareStep func(sharecheck.Step)
	// Panicked is called for each panic that the broker recovers from in a request handler, also during Close. The error
	// includes the stack.
	Panicked func(error)
}

// WantsRequests reports whether any hook must see the requests of consumers. It costs at most one atomic load.
func (h *Hooks) WantsRequests() bool { return h.Consumers != nil || h.Trace.On() }
