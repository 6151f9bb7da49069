package brokersim

import (
	"errors"
	"fmt"
	"sync"
)

// RequireFaults makes a fault without effect an error: [Cluster.Close] returns it, and so a test with
// package brokertest fails. Without this option, brokertest prints a warning.
//
// A fault has no effect if it cannot be injected, like a Cut of a broker that does not exist or a Wipe of a
// running one, or if it is a FailNext or an Intercept that ends before any request has matched it.
func RequireFaults() Option { return option(func(c *config) { c.requireFaults = true }) }

// maxNoEffect is how many faults without effect a cluster reports.
const maxNoEffect = 20

// noEffect collects and reports the faults that had no effect. A test that relies on such a fault passes for the
// wrong reason.
type noEffect struct {
	required bool        // RequireFaults was given
	warn     func(error) // may be nil

	mu     sync.Mutex
	errs   []error
	closed bool
}

// report records why a fault had no effect, unless err is nil. It returns err.
func (n *noEffect) report(err error) error {
	if err == nil {
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.closed && len(n.errs) < maxNoEffect {
		n.errs = append(n.errs, fmt.Errorf("a fault had no effect: %w", err))
		if n.warn != nil && !n.required {
			n.warn(n.errs[len(n.errs)-1])
		}
	}
	return err
}

// unmatched reports a FailNext or Intercept fault that was healed before any request matched it.
func (n *noEffect) unmatched(what string) { _ = n.report(fmt.Errorf("no request matched %q", what)) }

// unlessRunning reports an action that needs a running node, if the node is in another state.
func (n *noEffect) unlessRunning(action string, node fmt.Stringer, state Process) {
	if state != Running {
		_ = n.report(fmt.Errorf("cannot %s %v: it is %s", action, node, state))
	}
}

// close stops further reports, because the test that receives the warnings may be over. With RequireFaults it
// returns the collected errors.
func (n *noEffect) close() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed = true; !n.required {
		return nil
	}
	return errors.Join(n.errs...)
}
