package brokertest

import (
	"context"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/observer"
	"github.com/brokersim/brokersim/internal/sim/machine"
)

// NewChecked is [brokersim.New] for a program that is not a Go test, but wants to check the cluster's invariants.
// The caller must Close the cluster.
//
// check returns an error for each violation that [C.CheckInvariants] would report. It checks only the cluster's own
// guarantees, as if every group were [C.Unruly]. It is safe for concurrent use.
func NewChecked(ctx context.Context, opts ...brokersim.Option) (_ *brokersim.Cluster, check func() []error, _ error) {
	c := &C{eventTracker: newEventTracker(), consumers: newConsumerTracker(nil)}
	cluster, err := brokersim.New(machine.WithObserver(ctx, machine.Observer[*brokersim.Cluster]{
		Event: func(e brokersim.Event) {
			// Only a test's histories need the ends of sessions, which would accumulate in a long run.
			if e.Kind != event.GroupMemberLeft && e.Kind != event.GroupMemberExpired && e.Kind != event.GroupMemberReplaced {
				c.eventTracker.record(e)
			}
		},
		NotReady: func(*brokersim.Cluster) {}, Checks: observer.Hooks{Panicked: c.panics.add},
	}), opts...)
	if err != nil {
		return nil, nil, err
	}
	c.Cluster = cluster
	s := c.Snapshot()
	c.initialTopics, c.initialLogEnds = topics(s), logEnds(s)
	return cluster, func() []error {
		for _, g := range c.Snapshot().Groups {
			c.Unruly(g.ID)
		}
		return c.findViolations()
	}, nil
}
