package broker

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
	"github.com/brokersim/brokersim/wire"
)

// A topicRef is how a request identifies a topic: by id in new versions, by name in old ones. byID is true if the id
// is to be used, because it is set or because the request version has no name.
type topicRef struct {
	id   metadata.UUID
	name string
	byID bool
}

func byName(name string) topicRef { return topicRef{name: name} }

func (t topicRef) String() string {
	if t.byID {
		return "topic id " + t.id.String()
	}
	return fmt.Sprintf("topic %q", t.name)
}

// find returns the topic in im, or Kafka's error if there is none. The zero id names no topic.
func (t topicRef) find(im *metadata.Image) (*metadata.Topic, error) {
	return im.FindTopic(t.id, t.name, t.byID)
}

// A lookup resolves the topics and partitions in a request to this broker's replicas.
type lookup struct {
	self     int32
	images   *images
	replicas *replicaTable
}

// image returns the newest state of the cluster that this broker has applied.
func (l *lookup) image() *metadata.Image { return l.images.published.Load() }

// replica returns this broker's replica of a partition. If the partition does not exist or has no replica here, it
// returns the corresponding Kafka error.
func (l *lookup) replica(im *metadata.Image, ref topicRef, partition int32) (*replication.Replica, metadata.TopicIDPartition, error) {
	if tp := (metadata.TopicIDPartition{Topic: ref.id, Partition: partition}); ref.byID {
		if r := l.replicas.replica(tp); r != nil {
			return r, tp, nil
		}
	}
	topic, err := ref.find(im)
	if err != nil {
		return nil, metadata.TopicIDPartition{}, err
	}
	tp := metadata.TopicIDPartition{Topic: topic.ID, Partition: partition}
	if _, ok := im.Partition(tp); !ok {
		return nil, tp, fmt.Errorf("%w: %s-%d", metadata.ErrUnknownTopicOrPartition, topic.Name, partition)
	}
	r := l.replicas.replica(tp)
	if r == nil {
		return nil, tp, fmt.Errorf("%w: %s-%d has no replica on broker %d", metadata.ErrNotLeaderOrFollower, topic.Name, partition, l.self)
	}
	return r, tp, nil
}

// leaderHints collects the current leaders and their addresses for a response (KIP-951), so that a client can go to
// the new leader without requesting metadata first.
type leaderHints struct {
	image    *metadata.Image
	listener string // the listener that received the request
	nodes    []hintedNode
}

type hintedNode struct {
	id       int32
	endpoint metadata.Endpoint
	rack     *string
}

// leaderHints returns an empty set of hints for one response. The hints come from the pending image, because a
// replica that has just become a follower rejects requests before that image is published.
func (l *lookup) leaderHints(r *wire.Request) leaderHints {
	return leaderHints{image: l.images.pending.Load(), listener: r.Conn.Listener()}
}

// appliesTo reports whether an error code means that the client should go to another leader.
func (*leaderHints) appliesTo(code int16) bool {
	return code == kerr.NotLeaderForPartition.Code || code == kerr.FencedLeaderEpoch.Code
}

// leader returns the leader of a partition and its epoch, and adds that broker's address to the hints. It returns -1
// and -1 if the leader or its address is unknown.
func (h *leaderHints) leader(tp metadata.TopicIDPartition) (id, epoch int32) {
	p, ok := h.image.Partition(tp)
	if !ok || p.Leader == metadata.NoLeader {
		return -1, -1
	}
	for _, n := range h.nodes {
		if n.id == p.Leader {
			return p.Leader, p.LeaderEpoch
		}
	}
	broker, _ := h.image.Broker(p.Leader)
	endpoint, ok := broker.Endpoint(h.listener)
	if !ok {
		return -1, -1
	}
	h.nodes = append(h.nodes, hintedNode{p.Leader, endpoint, rackOf(broker)})
	return p.Leader, p.LeaderEpoch
}

// rackOf returns a broker's rack as the protocol has it: null if there is none.
func rackOf(b metadata.Broker) *string {
	if b.Rack == "" {
		return nil
	}
	return &b.Rack
}
