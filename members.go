package brokersim

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"unicode/utf8"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/machine"
)

// members holds the cluster's current brokers. Readers take no lock. Writers use channels as semaphores instead of
// mutexes, because they wait while holding them, and a goroutine blocked on a mutex stops virtual time.
type members struct {
	list atomic.Pointer[[]*Broker] // sorted by id; copied on write

	changing chan struct{} // semaphore for changes to list, roster or the data directory
	roster   machine.Roster

	leaving chan struct{} // semaphore for Decommission, so that two brokers do not move replicas to each other
}

// brokers returns the brokers that the cluster has just now. The caller must not change the slice.
func (c *Cluster) brokers() []*Broker { return *c.members.list.Load() }

func (c *Cluster) setBrokers(all []*Broker) { c.members.list.Store(&all) }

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
	var j machine.Joiner
	for _, o := range opts {
		j.Rack = o.rack
	}
	if len(j.Rack) > maxRackBytes || !utf8.ValidString(j.Rack) {
		return nil, fmt.Errorf("add a broker: %.40q is not a valid rack name: use up to %d bytes of UTF-8", j.Rack, maxRackBytes)
	}
	err = c.withSemaphore(c.members.changing, func() (err error) {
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
// members.changing.
func (c *Cluster) join(j machine.Joiner) (*Broker, error) {
	if len(c.brokers()) >= machine.MaxBrokers {
		return nil, fmt.Errorf("a cluster has at most %d brokers: decommission one first", machine.MaxBrokers)
	}
	roster := c.members.roster.With(j)
	b := newBroker(c, roster, roster.Last())
	prepared, err := machine.Processes{b.process}.Prepare()
	if err != nil {
		return nil, err
	}
	defer prepared.Dismiss()
	if c.data != nil {
		if err := c.data.Add(j); err != nil {
			return nil, err
		}
	}
	c.members.roster = roster
	err = prepared.Start()
	if err == nil && c.data != nil {
		err = c.data.MarkStarted()
	}
	c.setBrokers(append(c.Brokers(), b))
	c.events.Emit(event.Event{Kind: event.BrokerAdded, Node: b.Name(), Part: -1})
	return b, err
}

// removeBroker removes a stopped broker from the cluster and discards its disk. The caller holds members.changing.
func (c *Cluster) removeBroker(b *Broker) error {
	if c.data != nil {
		if err := c.data.Remove(b.id); err != nil {
			return err
		}
	}
	c.members.roster = c.members.roster.Without(b.id)
	c.setBrokers(slices.DeleteFunc(c.Brokers(), func(other *Broker) bool { return other == b }))
	c.events.Emit(event.Event{Kind: event.BrokerDecommissioned, Node: b.Name(), Part: -1})
	if c.data != nil {
		return c.data.Sweep()
	}
	return b.process.Wipe()
}
