package brokersim

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/machine"
)

// ZooKeeper opens a door for ZooKeeper's clients on each coordinator node. Through it they see the znodes
// that Kafka kept there, and can have their own, with sessions, watches and locks.
//
// Node 1 listens on port, each further node on the next one; with 0 they take free ports. The doors are on
// loopback whatever [Listen] says, or in memory with [InMemoryClients]. [Cluster.ZooKeeperAddrs] names
// them, and [Cluster.Dial] reaches them.
func ZooKeeper(port int) Option { return option(func(c *config) { c.zooKeeper = &port }) }

// ZooKeeperAddrs returns the addresses of the doors that [ZooKeeper] has opened, that of node 1 first.
// With commas between them they are a connect string.
func (c *Cluster) ZooKeeperAddrs() (addrs []string) {
	for _, n := range c.nodes {
		if n.door != nil {
			addrs = append(addrs, n.door.Advertised())
		}
	}
	return addrs
}

// door returns the address of a node's door, or nil if it has none.
func (c *config) door(node int32) *machine.Address {
	if c.zooKeeper == nil {
		return nil
	}
	port := *c.zooKeeper
	if port > 0 {
		port += int(node) - 1
	}
	return machine.NewDoor(event.CoordinatorNode(node), port, c.inMemory, c.reserved)
}

func (c *config) checkZooKeeper() (errs []error) {
	if c.zooKeeper == nil || *c.zooKeeper == 0 {
		return nil
	}
	first := *c.zooKeeper
	for port := first; port < first+c.coordinators || port == first; port++ {
		switch {
		case port < 0 || port > maxPort:
			return []error{fmt.Errorf("ZooKeeper(%d): each coordinator node needs a port between 1 and 65535; 2181 is the usual first one", first)}
		case c.reserved(port):
			return []error{fmt.Errorf("ZooKeeper(%d): port %d is a broker's; name another one, such as 2181", first, port)}
		}
	}
	return nil
}

// reserved reports whether an option gives the port to some broker.
func (c *config) reserved(port int) bool {
	return slices.ContainsFunc(c.roster.Brokers(), func(id int32) bool {
		return slices.ContainsFunc(c.roster.Addresses(id, c.listeners()), func(a *machine.Address) bool { return a.Port() == port })
	})
}
