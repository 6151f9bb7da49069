package brokersim

import (
	"context"
	"fmt"
	"strings"

	"github.com/brokersim/brokersim/event"
)

// start starts the cluster. If a node fails during startup, it returns that node's error.
func (c *Cluster) start(ctx context.Context) error {
	startCtx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	c.events.Tap(func(e Event) {
		if e.Kind == event.BrokerFailed || e.Kind == event.CoordinatorFailed {
			abort(fmt.Errorf("%s stopped after an error: %w", strings.Replace(e.Node, "-", " ", 1), e.Data["error"].(error)))
		}
	})
	err := c.becomeReady(startCtx)
	if err != nil && ctx.Err() == nil && startCtx.Err() != nil {
		return context.Cause(startCtx)
	}
	return err
}

// becomeReady starts every node, creates the topics that are missing, sets the features, waits until
// every ISR is full, and then lets clients in.
func (c *Cluster) becomeReady(ctx context.Context) error {
	for _, w := range c.cfg.trace {
		all := c.events.Follow()
		c.background.Go(func() {
			if err := event.Trace(w, all); err != nil {
				c.cfg.logger.Error("cannot write the trace", "error", err)
			}
		})
	}
	beside, stopBackground := context.WithCancel(c.life)
	c.stopBackground, c.backgroundStopped = stopBackground, beside.Done()
	for _, f := range c.cfg.beside {
		c.background.Go(func() { f(beside, c) })
	}
	c.events.Emit(c.cfg.ignoredConfigs()...)
	timeout := c.stepTimeout()
	for _, t := range c.cfg.topics {
		timeout += t.creationTime()
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := c.startNodes(ctx); err != nil {
		return err
	}
	if err := c.Wait(ctx, inSync(fullISRExceptMoves)); err != nil {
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
	if err := c.Wait(ctx, All(inSync(fullISRExceptMoves), metadataPropagated())); err != nil {
		return err
	}
	if err := context.Cause(ctx); err != nil { // Wait ignores ctx if the condition holds at once
		return err
	}
	close(c.clientsAllowed)
	return nil
}

// startNodes opens the listeners of all nodes first, so that the most common mistake, a port that is in use, is
// detected before anything runs. It starts the brokers only once a coordinator node is active, because they would
// otherwise back off before trying to register again.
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
	c.nodesStarted.Store(true)
	if c.data == nil {
		return nil
	}
	return c.data.MarkStarted()
}
