package machine

// A Node is a *brokersim.Broker or a *brokersim.Node. They embed a [Holder].
type Node interface{ machine() *Machine }

// Of returns the machine of a node. It gives the tests of this module access to what the root package hides: the raw
// disk without gate and faults, the disk's faults, and the network. Faults that are injected this way emit no
// events, and Cluster.Heal does not remove them. A disk may be replaced while the node is down.
// A coordinator node with a data directory writes its database there directly, not through its disk.
func Of(n Node) *Machine { return n.machine() }

// A Holder holds a machine, and exposes it only to [Of].
type Holder struct{ m *Machine }

// Holder returns the machine's holder.
func (m *Machine) Holder() Holder { return Holder{m} }

func (h Holder) machine() *Machine { return h.m }
