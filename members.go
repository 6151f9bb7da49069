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

// members are the brokers that the cluster has. Readers take no lock. The slots are no mutexes,
// because their holders wait.
type members struct {
	list atomic.Pointer[[]*Broker] // by id; replaced, never changed

	changing chan struct{} // slot of whoever changes list, roster or the data directory
	roster   machine.Roster

	leaving chan struct{} // slot of a Decommission, so that two do not move replicas to each other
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

// holding calls f with a slot held, once New is done, unless the cluster closes first.
func (c *Cluster) holding(slot chan struct{}, f func() error) error {
	select {
	case <-c.open:
	case <-c.dismissed:
		return ErrClosed
	}
	slot <- struct{}{}
	defer func() { <-slot }()
	if c.isClosing() {
		return ErrClosed
	}
	err := f()
	if err != nil && c.isClosing() {
		return ErrClosed // whatever f has made of nodes that ended under it
	}
	return err
}

// A BrokerOption describes a broker to [Cluster.AddBroker].
type BrokerOption struct{ rack string }

// InRack puts the broker in a rack.
func InRack(rack string) BrokerOption { return BrokerOption{rack: rack} }

const longestRack = 255

// AddBroker starts one more broker, with an id that no broker of this cluster has had, and returns once it
// is unfenced and every running broker knows it. As in Kafka it holds nothing until topics are created or
// partitions are moved to it: see [Cluster.Reassign]. It has an address at every listener; with [Ports]
// its port is the next one that no other broker has had.
//
// If a broker is returned with the error, it belongs to the cluster but is not unfenced yet, for example
// because no coordinator node is active.
func (c *Cluster) AddBroker(opts ...BrokerOption) (b *Broker, err error) {
	var j machine.Joiner
	for _, o := range opts {
		j.Rack = o.rack
	}
	if len(j.Rack) > longestRack || !utf8.ValidString(j.Rack) {
		return nil, fmt.Errorf("add a broker: %.40q is no rack: name it with up to %d bytes of UTF-8", j.Rack, longestRack)
	}
	err = c.holding(c.members.changing, func() (err error) {
		b, err = c.join(j)
		return err
	})
	if err == nil {
		ctx, cancel := context.WithTimeout(c.life, c.patience())
		defer cancel()
		err = c.awaitTopic(ctx, "", All(Registered(b.id, Unfenced), everybodyKnows()))
	}
	if err != nil {
		return b, fmt.Errorf("add a broker: %w", err)
	}
	return b, nil
}

// join starts a broker and makes it a member. Its ports are opened first, so that one that is taken
// leaves no trace. The data directory knows the id before the coordinator can. The caller holds changing.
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

// forget takes a broker that has ended out of the cluster. The caller holds changing.
func (c *Cluster) forget(b *Broker) error {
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
