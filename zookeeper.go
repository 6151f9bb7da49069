package brokersim

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/machine"
)

// ZooKeeper starts a ZooKeeper-compatible server on each coordinator node. Its clients see the znodes that Kafka
// used to keep in ZooKeeper, and can create their own, with sessions, watches and locks.
//
// Node 1 listens on port, and each further node on the next port; with 0 they take free ports. The servers listen
// on loopback regardless of [Listen], or in memory with [InMemoryClients]. [Cluster.ZooKeeperAddrs] returns their
// addresses, and [Cluster.Dial] reaches them.
func ZooKeeper(port int) Option { return option(func(c *config) { c.zooKeeper = &port }) }

// ZooKeeperAddrs returns the addresses of the [ZooKeeper] servers, ordered by node id. Joined with commas, they
// form a connect string.
func (c *Cluster) ZooKeeperAddrs() (addrs []string) {
	for _, n := range c.nodes {
		if n.zooKeeperAddr != nil {
			addrs = append(addrs, n.zooKeeperAddr.Advertised())
		}
	}
	return addrs
}

// zooKeeperAddr returns the address of a node's ZooKeeper server, or nil if it has none.
func (c *config) zooKeeperAddr(node int32) *machine.Address {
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
