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

// Decommission removes the broker from the cluster permanently, whether it is running or down. It reassigns each of
// the broker's replicas to another broker, including those of internal topics, and waits for the reassignments to
// complete. It then stops the broker, unregisters it and discards its disk. The id is never reused.
//
// If some partition could not keep its replication factor, nothing is moved and the error wraps [ErrTooFewBrokers].
// Decommission fails if the reassignments make no progress for 30 session timeouts, and at least 30 seconds. In
// that case they continue, the broker stays in the cluster, and Decommission may be called again. Concurrent calls
// run one at a time.
func (b *Broker) Decommission() error {
	c := b.mustExist().c
	if err := c.withSemaphore(c.members.leaving, b.decommission); err != nil {
		return fmt.Errorf("decommission %v: %w", b.process, err)
	}
	return nil
}

// decommission implements Decommission. It updates the data directory last, so that after a crash at any earlier
// step the broker is still a member and starts with the others.
func (b *Broker) decommission() error {
	c := b.c
	if b.decommissioned.Load() {
		return errDecommissioned
	}
	if err := b.drain(); err != nil {
		return err
	}
	b.decommissioned.Store(true)
	defer func() { b.decommissioned.Store(c.Broker(b.id) == nil) }()
	b.stopProcess()
	if err := b.unregister(); err != nil {
		return err
	}
	if err := b.drain(); err != nil { // while it was registered, a topic could still be placed on it
		return err
	}
	return c.withSemaphore(c.members.changing, func() error { return c.removeBroker(b) })
}

// maxMovesPerRequest limits the size of a reassignment request, and therefore of an entry in the metadata log.
const maxMovesPerRequest = 1000

// drain reassigns the broker's replicas and returns when no partition is assigned to it. It plans again if the
// broker gets a replica meanwhile, for example because a topic is created or a reassignment is cancelled.
func (b *Broker) drain() error {
	for {
		moves, err := movesFrom(b.c.Snapshot(), b.id)
		if err != nil {
			return err
		}
		for some := range slices.Chunk(moves, maxMovesPerRequest) {
			if err := b.c.reassign(some); err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) { // the topic was deleted meanwhile
				return err
			}
		}
		before := backlog(b.c.Snapshot(), b.id)
		if before == 0 {
			return nil
		}
		ctx, cancel := context.WithTimeout(b.c.life, b.c.stepTimeout())
		err = b.c.Wait(ctx, noMovesFrom(b.id))
		cancel()
		if err != nil && (b.c.isClosing() || backlog(b.c.Snapshot(), b.id) >= before) {
			return err
		}
	}
}

// stopProcess ends the broker's process, with a controlled shutdown if the broker is unfenced. It ignores errors,
// also if the process is already down, because the broker no longer has replicas.
func (b *Broker) stopProcess() {
	if unfenced, _ := Registered(b.id, Unfenced)(b.c.snapshotOf("")); unfenced {
		_ = b.stop()
	}
	_ = b.process.Kill()
	_ = b.process.Close()
}

// unregister sends UnregisterBroker and waits until no running broker lists this broker in its metadata.
func (b *Broker) unregister() error {
	ctx, cancel := context.WithTimeout(b.c.life, b.c.stepTimeout())
	defer cancel()
	req := kmsg.NewPtrUnregisterBrokerRequest()
	req.BrokerID = b.id
	err := b.c.sendAdminRequest(ctx, "unregister", req, func(resp kmsg.Response, _ bool) error {
		r := resp.(*kmsg.UnregisterBrokerResponse)
		return responseError("unregister", r.ErrorCode, r.ErrorMessage)
	})
	if err != nil && !errors.Is(err, kerr.BrokerIDNotRegistered) {
		return err
	}
	return b.c.awaitTopic(ctx, "", All(Registered(b.id, Unknown), metadataPropagated()))
}
