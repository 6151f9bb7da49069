package brokersim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/kafka/decommission"
	"github.com/brokersim/brokersim/internal/sim/machine"
	"github.com/brokersim/brokersim/metadata"
)

// brokerSet holds the cluster's current brokers. Readers take no lock. Writers use channels as semaphores instead of
// mutexes, because they wait while holding them, and a goroutine blocked on a mutex stops virtual time.
type brokerSet struct {
	list atomic.Pointer[[]*Broker] // sorted by id; copied on write

	changing   chan struct{} // semaphore for changes to list, membership or the data directory
	membership machine.Membership

	leaving chan struct{} // semaphore for Decommission, so that two brokers do not move replicas to each other
}

// brokers returns the brokers that the cluster has just now. The caller must not change the slice.
func (c *Cluster) brokers() []*Broker { return *c.brokerSet.list.Load() }

func (c *Cluster) setBrokers(all []*Broker) { c.brokerSet.list.Store(&all) }

func (c *Cluster) brokerProcesses() (all machine.Processes) {
	for _, b := range c.brokers() {
		all = append(all, b.process)
	}
	return all
}

// withSemaphore waits until New is done, then calls f while holding the semaphore. It returns ErrClosed if the
// cluster closes first.
func (c *Cluster) withSemaphore(semaphore chan struct{}, f func() error) error {
	select {
	case <-c.clientsAllowed:
	case <-c.backgroundStopped:
		return ErrClosed
	}
	semaphore <- struct{}{}
	defer func() { <-semaphore }()
	if c.isClosing() {
		return ErrClosed
	}
	err := f()
	if err != nil && c.isClosing() {
		return ErrClosed // f probably failed because Close stopped the nodes
	}
	return err
}

// A BrokerOption describes a broker to [Cluster.AddBroker].
type BrokerOption struct{ rack string }

// InRack puts the broker in a rack.
func InRack(rack string) BrokerOption { return BrokerOption{rack: rack} }

const maxRackBytes = 255

// AddBroker starts one more broker, with an id that this cluster has never used, and returns once it is unfenced
// and every running broker knows it. As in Kafka, it has no replicas until topics are created or partitions are
// moved to it: see [Cluster.Reassign]. It has an address at every listener; with [Ports] it gets the next port that
// no broker has used.
//
// If AddBroker returns both a broker and an error, the broker belongs to the cluster but is not unfenced yet, for
// example because no coordinator node is active.
func (c *Cluster) AddBroker(opts ...BrokerOption) (b *Broker, err error) {
	var j machine.AddedBroker
	for _, o := range opts {
		j.Rack = o.rack
	}
	if len(j.Rack) > maxRackBytes || !utf8.ValidString(j.Rack) {
		return nil, fmt.Errorf("add a broker: %.40q is not a valid rack name: use up to %d bytes of UTF-8", j.Rack, maxRackBytes)
	}
	err = c.withSemaphore(c.brokerSet.changing, func() (err error) {
		b, err = c.join(j)
		return err
	})
	if err == nil {
		ctx, cancel := context.WithTimeout(c.life, c.stepTimeout())
		defer cancel()
		err = c.awaitTopic(ctx, "", All(Registered(b.id, Unfenced), metadataPropagated()))
	}
	if err != nil {
		return b, fmt.Errorf("add a broker: %w", err)
	}
	return b, nil
}

// join starts a broker and adds it to the cluster. It opens the ports first, so that nothing has changed if a port
// is in use. It records the id in the data directory before the broker can register. The caller holds
// brokerSet.changing.
func (c *Cluster) join(j machine.AddedBroker) (*Broker, error) {
	if len(c.brokers()) >= machine.MaxBrokers {
		return nil, fmt.Errorf("a cluster has at most %d brokers: decommission one first", machine.MaxBrokers)
	}
	membership := c.brokerSet.membership.With(j)
	b := newBroker(c, membership, membership.HighestID())
	if err := c.RocketMQ().yieldVIPPort(b); err != nil {
		return nil, err
	}
	prepared, err := machine.Processes{b.process}.Prepare()
	if err != nil {
		return nil, err
	}
	defer prepared.CloseUnlessStarted()
	if c.data != nil {
		if err := c.data.Add(j); err != nil {
			return nil, err
		}
	}
	c.brokerSet.membership = membership
	err = prepared.Start()
	if err == nil && c.data != nil {
		err = c.data.MarkStarted()
	}
	c.setBrokers(append(c.Brokers(), b))
	c.events.Emit(event.Event{Kind: event.BrokerAdded, Node: b.Name(), Part: -1})
	return b, err
}

// removeBroker removes a stopped broker from the cluster and discards its disk. The caller holds brokerSet.changing.
func (c *Cluster) removeBroker(b *Broker) error {
	if c.data != nil {
		if err := c.data.Remove(b.id); err != nil {
			return err
		}
	}
	c.brokerSet.membership = c.brokerSet.membership.Without(b.id)
	c.setBrokers(slices.DeleteFunc(c.Brokers(), func(other *Broker) bool { return other == b }))
	c.events.Emit(event.Event{Kind: event.BrokerDecommissioned, Node: b.Name(), Part: -1})
	if c.data != nil {
		return c.data.DeleteDecommissioned()
	}
	return b.process.Wipe()
}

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
	if err := c.withSemaphore(c.brokerSet.leaving, b.decommission); err != nil {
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
	return c.withSemaphore(c.brokerSet.changing, func() error { return c.removeBroker(b) })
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
		before := remainingMoveWork(b.c.Snapshot(), b.id)
		if before == 0 {
			return nil
		}
		ctx, cancel := context.WithTimeout(b.c.life, b.c.stepTimeout())
		err = b.c.Wait(ctx, noMovesFrom(b.id))
		cancel()
		if err != nil && (b.c.isClosing() || remainingMoveWork(b.c.Snapshot(), b.id) >= before) {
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

// ErrTooFewBrokers means that the remaining brokers cannot take over the replicas of a broker that is to be
// decommissioned.
var ErrTooFewBrokers = decommission.ErrTooFewBrokers

// movesFrom returns the reassignments that take every replica off the leaving broker.
func movesFrom(s Snapshot, leaving int32) (moves []move, _ error) {
	brokers := map[int32]decommission.Broker{}
	for _, b := range s.Brokers {
		state := decommission.Broker{Rack: b.Rack, Eligible: b.Process == Running && b.Registration == Unfenced}
		if !b.Process.Up() {
			state.Down = fmt.Sprint(b.Process)
		}
		brokers[b.ID] = state
	}
	partitions := make([]decommission.Partition, len(s.Partitions))
	for i, p := range s.Partitions {
		tp := metadata.TopicPartition{Topic: p.Topic, Partition: p.Partition}
		partitions[i] = decommission.Partition{TopicPartition: tp, Assigned: p.Assigned, Target: p.target()}
	}
	plan, err := decommission.Plan(brokers, partitions, leaving)
	for _, m := range plan {
		moves = append(moves, move{TopicPartition(m.TopicPartition), m.To})
	}
	return moves, err
}

// remainingMoveWork measures the work left before a broker can leave: the number of its partitions, plus the records that
// their new replicas still have to copy. drain uses it to detect progress.
func remainingMoveWork(s Snapshot, leaving int32) (n int64) {
	for _, p := range s.Partitions {
		if slices.Contains(p.Assigned, leaving) {
			n++
			for _, id := range p.Adding {
				r, _ := p.Replica(id)
				n += max(0, p.HighWatermark-r.LEO)
			}
		}
	}
	return n
}

// noMovesFrom holds when no reassignment is removing a replica from the broker.
func noMovesFrom(broker int32) Cond {
	return func(s Snapshot) (bool, string) {
		for _, p := range s.Partitions {
			if slices.Contains(p.Removing, broker) {
				return false, fmt.Sprintf("%s-%d to move to %v: leader %d, ISR %v", p.Topic, p.Partition, p.target(), p.Leader, p.ISR)
			}
		}
		return true, ""
	}
}
