package brokersim

import (
	"context"
	"fmt"
	"strings"

	"github.com/brokersim/brokersim/event"
)

// start starts the cluster, or returns why a node gave up meanwhile.
func (c *Cluster) start(ctx context.Context) error {
	intact, broken := context.WithCancelCause(ctx)
	defer broken(nil)
	c.events.Tap(func(e Event) {
		if e.Kind == event.BrokerFailed || e.Kind == event.CoordinatorFailed {
			broken(fmt.Errorf("%s gave up: %w", strings.Replace(e.Node, "-", " ", 1), e.Data["error"].(error)))
		}
	})
	err := c.becomeReady(intact)
	if err != nil && ctx.Err() == nil && intact.Err() != nil {
		return context.Cause(intact)
	}
	return err
}

// becomeReady starts every node, creates the topics that are missing, sets the features, waits until
// every ISR is full, and then lets clients in.
func (c *Cluster) becomeReady(ctx context.Context) error {
	for _, w := range c.cfg.trace {
		all := c.events.Follow()
		c.company.Go(func() {
			if err := event.Trace(w, all); err != nil {
				c.cfg.logger.Error("the trace ends early", "error", err)
			}
		})
	}
	beside, dismiss := context.WithCancel(c.life)
	c.dismiss, c.dismissed = dismiss, beside.Done()
	for _, f := range c.cfg.beside {
		c.company.Go(func() { f(beside, c) })
	}
	c.events.Emit(c.cfg.ignoredConfigs()...)
	patience := c.patience()
	for _, t := range c.cfg.topics {
		patience += t.making()
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := c.startNodes(ctx); err != nil {
		return err
	}
	if err := c.Wait(ctx, inSync(settled)); err != nil {
		return err
	}
	missing, err := c.missingTopics()
	if err != nil {
		return err
	}
	if err := c.createTopics(ctx, missing); err != nil {
		return err
	}
	for _, f := range c.cfg.features {
		if err := c.SetFeature(ctx, f.name, f.level); err != nil {
			return err
		}
	}
	if err := c.Wait(ctx, All(inSync(settled), everybodyKnows())); err != nil {
		return err
	}
	if err := context.Cause(ctx); err != nil { // Wait does not look at ctx if all is well at once
		return err
	}
	close(c.open)
	return nil
}

// startNodes opens the listeners of all nodes first, so that a port that is taken,
// the commonest mistake, is found out before anything runs. The brokers start once
// a coordinator node is active, which takes a few milliseconds. Brokers that
// started sooner would find no active coordinator, and pause before they ask again.
func (c *Cluster) startNodes(ctx context.Context) error {
	nodes, err := c.nodeProcesses.Prepare()
	if err != nil {
		return err
	}
	defer nodes.Dismiss()
	brokers, err := c.brokerProcesses().Prepare()
	if err != nil {
		return err
	}
	defer brokers.Dismiss()
	if c.data != nil {
		if err := c.data.Mount(); err != nil {
			return err
		}
	}
	if err := nodes.Start(); err != nil {
		return err
	}
	if err := c.Wait(ctx, ActiveCoordinator()); err != nil {
		return err
	}
	if err := brokers.Start(); err != nil {
		return err
	}
	c.begun.Store(true)
	if c.data == nil {
		return nil
	}
	return c.data.MarkStarted()
}
