package brokersim

import (
	"sync"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// imageCache holds the newest metadata image seen on any node, so that the metadata stays available while those
// nodes are down.
type imageCache struct {
	mu    sync.Mutex
	image *metadata.Image
}

func (n *imageCache) offer(im *metadata.Image) *metadata.Image {
	n.mu.Lock()
	defer n.mu.Unlock()
	if im != nil && (n.image == nil || im.Offset() > n.image.Offset()) {
		n.image = im
	}
	return n.image
}

// latestImage returns the newest metadata image that any running node has, or the cached one if that is newer.
func (c *Cluster) latestImage() *metadata.Image {
	image := c.imageCache.offer(metadata.NewImage(c.id))
	for _, n := range c.nodes {
		if run, ok := n.process.Current(); ok {
			image = c.imageCache.offer(run.Image())
		}
	}
	for _, b := range c.brokers() {
		if run, ok := b.process.Current(); ok {
			image = c.imageCache.offer(run.Image())
		}
	}
	return image
}

// Snapshot returns the state of the whole cluster.
func (c *Cluster) Snapshot() Snapshot {
	s := Snapshot{Time: time.Now(), Seq: c.events.Last(), Faults: c.faults.states()}
	committed := c.committedOffsets() // read before the replicas, so that no committed offset is beyond their logs
	transactions := c.transactions()  // also before, so that the replicas have the markers of completed transactions
	replicas, brokers := c.replicas(), c.brokerStates()
	image := c.latestImage() // read last, so that it is at least as new as the metadata of every broker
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
	c.addGroups(&s, image, committed)
	s.addTransactions(image, transactions)
	s.Until = c.events.Last()
	return s
}

// snapshotOf returns a snapshot of one topic and the brokers. Unlike Snapshot, its cost does not grow with the
// number of topics.
func (c *Cluster) snapshotOf(topic string) Snapshot {
	brokers := c.brokerStates()
	image := c.latestImage()
	s := Snapshot{Offset: image.Offset(), Brokers: withRegistrations(brokers, image)}
	if t := image.TopicByName(topic); t != nil {
		for i := range t.Partitions {
			s.Partitions = append(s.Partitions, c.Partition(topic, int32(i)))
		}
	}
	return s
}

// brokerStates returns the state of each broker's process, without its registration.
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

// withRegistrations fills in each broker's registration from image, which must not be older than states. A process
// applies no metadata until its own registration, so Offset < Epoch means that the registration belongs to an
// earlier process.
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
	case b.Fenced: // a broker that has completed its shutdown is fenced too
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
