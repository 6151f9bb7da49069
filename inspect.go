package brokersim

import (
	"sync"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// newest holds the newest metadata image that any node has been seen with. So
// the cluster's decisions stay visible while the nodes that know them are down.
type newest struct {
	mu    sync.Mutex
	image *metadata.Image
}

func (n *newest) offer(im *metadata.Image) *metadata.Image {
	n.mu.Lock()
	defer n.mu.Unlock()
	if im != nil && (n.image == nil || im.Offset() > n.image.Offset()) {
		n.image = im
	}
	return n.image
}

// decided returns the newest metadata image that any running node has, or that was seen before.
func (c *Cluster) decided() *metadata.Image {
	image := c.newest.offer(metadata.NewImage(c.id))
	for _, n := range c.nodes {
		if run, ok := n.process.Current(); ok {
			image = c.newest.offer(run.Image())
		}
	}
	for _, b := range c.brokers() {
		if run, ok := b.process.Current(); ok {
			image = c.newest.offer(run.Image())
		}
	}
	return image
}

// Snapshot returns the state of the whole cluster.
func (c *Cluster) Snapshot() Snapshot {
	s := Snapshot{Time: time.Now(), Seq: c.events.Last(), Faults: c.faults.states()}
	committed := c.committedOffsets() // before the replicas, so that no offset lies beyond the records that they are seen to have
	transactions := c.transactions()  // likewise, so that they have the markers of what is seen to be complete
	replicas, brokers := c.replicas(), c.brokerStates()
	image := c.decided() // after these, so that it contains every decision that they know of
	s.Offset = image.Offset()
	configs := c.configs.In(image, metadata.AnyBroker)
	for t := range image.Topics() {
		config := configs.Topic(t.Configs)
		for i := range t.Partitions {
			tp := metadata.TopicIDPartition{Topic: t.ID, Partition: int32(i)}
			s.Partitions = append(s.Partitions, c.partitionState(t, tp, config, replicas[tp]))
		}
	}
	s.Brokers = withRegistrations(brokers, image)
	s.Quorum = c.quorumState()
	c.lookAtGroups(&s, image, committed)
	s.takeTransactions(image, transactions)
	s.Until = c.events.Last()
	return s
}

// snapshotOf returns a snapshot of one topic and the brokers. Unlike that of everything it costs the same
// however many topics there are.
func (c *Cluster) snapshotOf(topic string) Snapshot {
	brokers := c.brokerStates()
	image := c.decided()
	s := Snapshot{Offset: image.Offset(), Brokers: withRegistrations(brokers, image)}
	if t := image.TopicByName(topic); t != nil {
		for i := range t.Partitions {
			s.Partitions = append(s.Partitions, c.Partition(topic, int32(i)))
		}
	}
	return s
}

// brokerStates returns what the processes say of themselves.
func (c *Cluster) brokerStates() []BrokerState {
	brokers := c.brokers()
	states := make([]BrokerState, len(brokers))
	for i, b := range brokers {
		s := BrokerState{ID: b.id, Rack: b.rack, Process: b.Process(), Failure: b.process.Failure(), Registration: Unknown, Epoch: -1, Offset: -1}
		if run, ok := b.process.Current(); ok {
			if im := run.Image(); im != nil {
				s.Offset = im.Offset()
			}
		}
		states[i] = s
	}
	return states
}

// withRegistrations adds what an image says that is not older than states. A process applies nothing before its
// own registration, so its Offset is below Epoch if that is an earlier process's.
func withRegistrations(states []BrokerState, image *metadata.Image) []BrokerState {
	for i, s := range states {
		if r, ok := image.Broker(s.ID); ok {
			states[i].Registration, states[i].Epoch = registration(r), r.Epoch
		}
	}
	return states
}

func registration(b metadata.Broker) Registration {
	switch {
	case b.Fenced: // also after it has shut down
		return Fenced
	case b.ShuttingDown:
		return ShuttingDown
	}
	return Unfenced
}

func (c *Cluster) quorumState() QuorumState {
	var q QuorumState
	if n, term := c.active(); n != nil {
		q.Active, q.Epoch = n.process.Name, term
	}
	for _, n := range c.nodes {
		s := NodeState{Name: n.process.Name, Process: n.Process(), Failure: n.process.Failure(), Offset: -1}
		if run, ok := n.process.Current(); ok {
			s.Offset = run.Image().Offset()
		}
		q.Nodes = append(q.Nodes, s)
	}
	return q
}
