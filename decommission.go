package brokersim

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var errDecommissioned = errors.New("it is decommissioned")

// Decommission takes the broker out of the cluster for good, whether it runs or is down. It moves each of
// its replicas to another broker, those of internal topics too, waits until they have arrived, stops the
// broker, unregisters it and discards its disk. The id is never used again.
//
// If some partition could not keep its number of replicas, nothing is moved and the error wraps
// [ErrTooFewBrokers]. Decommission gives up if the moves come no nearer to their end for 30 session
// timeouts, and at least 30 seconds. They go on then, the broker stays, and it may be called again.
// Calls for several brokers take turns.
func (b *Broker) Decommission() error {
	c := b.there().c
	if err := c.holding(c.members.leaving, b.leave); err != nil {
		return fmt.Errorf("decommission %v: %w", b.process, err)
	}
	return nil
}

// leave tells the data directory last: after a crash at any step before, the broker starts with the others.
func (b *Broker) leave() error {
	c := b.c
	if b.retired.Load() {
		return errDecommissioned
	}
	if err := b.drain(); err != nil {
		return err
	}
	b.retired.Store(true)
	defer func() { b.retired.Store(c.Broker(b.id) == nil) }()
	b.halt()
	if err := b.unregister(); err != nil {
		return err
	}
	if err := b.drain(); err != nil { // while it was registered, a topic could still be placed on it
		return err
	}
	return c.holding(c.members.changing, func() error { return c.forget(b) })
}

// movesAtOnce bounds a request, and so an entry of the metadata log.
const movesAtOnce = 1000

// drain returns when no partition is assigned to the broker. It plans anew if one is meant to be on
// it again, as when a topic is created or a move cancelled.
func (b *Broker) drain() error {
	for {
		moves, err := movesFrom(b.c.Snapshot(), b.id)
		if err != nil {
			return err
		}
		for some := range slices.Chunk(moves, movesAtOnce) {
			if err := b.c.reassign(some); err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) { // deleted meanwhile
				return err
			}
		}
		before := backlog(b.c.Snapshot(), b.id)
		if before == 0 {
			return nil
		}
		ctx, cancel := context.WithTimeout(b.c.life, b.c.patience())
		err = b.c.Wait(ctx, noneLeaves(b.id))
		cancel()
		if err != nil && (b.c.isClosing() || backlog(b.c.Snapshot(), b.id) >= before) {
			return err
		}
	}
}

// halt ends the process, in good order if the coordinator hears it. The broker holds nothing, so it does
// not matter how well that goes, or that it is down already.
func (b *Broker) halt() {
	if heard, _ := Registered(b.id, Unfenced)(b.c.snapshotOf("")); heard {
		_ = b.stop()
	}
	_ = b.process.Kill()
	_ = b.process.Close()
}

// unregister returns when no running broker names this one to clients any more.
func (b *Broker) unregister() error {
	ctx, cancel := context.WithTimeout(b.c.life, b.c.patience())
	defer cancel()
	req := kmsg.NewPtrUnregisterBrokerRequest()
	req.BrokerID = b.id
	err := b.c.administer(ctx, "unregister", req, func(resp kmsg.Response, _ bool) error {
		r := resp.(*kmsg.UnregisterBrokerResponse)
		return answered("unregister", r.ErrorCode, r.ErrorMessage)
	})
	if err != nil && !errors.Is(err, kerr.BrokerIDNotRegistered) {
		return err
	}
	return b.c.awaitTopic(ctx, "", All(Registered(b.id, Unknown), everybodyKnows()))
}
