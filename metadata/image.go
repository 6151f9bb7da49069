package metadata

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"

	"github.com/brokersim/brokersim/internal/base/ordered"
)

// NoLeader represents the leader of a partition that has none, and for a last known leader that is
// not recorded. Kafka writes -1 too.
const NoLeader int32 = -1

// An Endpoint is one address at which a broker can be reached.
type Endpoint struct {
	Name string // InternalListener, ClientListener, or the name of an additional client listener
	Host string
	Port int32
}

// The names of the two listeners that every broker has.
const (
	InternalListener = "INTERNAL" // for the other nodes
	ClientListener   = "CLIENTS"  // for clients
)

// A Broker is what the cluster knows about one broker: its newest registration.
type Broker struct {
	ID    int32
	Epoch int64 // metadata offset of the registration; fences zombies
	// UnfencedEpoch is the newest epoch under which this broker was unfenced, or -1 if it never
	// was. A clean restart must present an epoch no older than this one.
	UnfencedEpoch int64
	Incarnation   UUID // of the process that registered
	Rack          string
	Endpoints     []Endpoint
	Fenced        bool // heartbeats are missing, or it has not caught up yet; leads nothing, in no ISR
	ShuttingDown  bool // in controlled shutdown; leads nothing, in no ISR
}

// Active reports whether the broker may lead partitions and join an ISR.
func (b Broker) Active() bool { return !b.Fenced && !b.ShuttingDown }

// Endpoint returns the broker's address on the named listener.
func (b Broker) Endpoint(name string) (Endpoint, bool) {
	for _, e := range b.Endpoints {
		if e.Name == name {
			return e, true
		}
	}
	return Endpoint{}, false
}

// A Partition is the state that the cluster has decided on for one partition. Its slices are never
// written to once the value is published.
type Partition struct {
	Replicas []int32 // assigned, in order of preference
	ISR      []int32 // in-sync replicas; empty when the last one was lost
	// ELR are the eligible leader replicas (KIP-966): no longer in sync, but known to hold
	// everything below the high watermark.
	ELR []int32
	// LastKnownLeader is the broker that led when the ISR became empty;
	// NoLeader while there is a leader.
	LastKnownLeader int32
	Leader          int32 // NoLeader while there is none
	LeaderEpoch     int32 // number of this leadership; rises whenever the leader changes
	PartitionEpoch  int32 // version of this value; rises with every change
	Recovering      bool  // the leader was elected uncleanly and has not yet reported that it has recovered
	// From and To are nil unless the partition is being reassigned. From holds the original replicas and To the
	// target replicas. During the reassignment, Replicas is To followed by the replicas that will be removed.
	From, To []int32
}

// A Topic is a named set of partitions. ID distinguishes a topic from a later
// one of the same name (KIP-516).
type Topic struct {
	ID         UUID
	Name       string
	Configs    map[string]string // what was set on the topic itself
	Partitions []Partition       // by partition number
}

// A TopicIDPartition identifies a partition unambiguously.
type TopicIDPartition struct {
	Topic     UUID
	Partition int32
}

// A TopicPartition names a partition as people and clients do: a later topic may have the same name.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// String returns the usual notation, as in "orders-0".
func (p TopicPartition) String() string { return p.Topic + "-" + strconv.Itoa(int(p.Partition)) }

// Compare orders partitions by topic and number.
func (p TopicPartition) Compare(q TopicPartition) int {
	return cmp.Or(cmp.Compare(p.Topic, q.Topic), cmp.Compare(p.Partition, q.Partition))
}

// An Image is one immutable state of the cluster: what every node agrees on at one metadata offset.
// The coordinator decides on the next one; brokers derive the same one from the deltas. An Image is
// safe for concurrent use, and a reader may keep it.
//
// Collections that may have thousands of entries are copy-on-write B-trees. The next image shares all unchanged
// nodes, so the cost of a change hardly depends on the size of the cluster.
type Image struct {
	offset         int64
	clusterID      string
	brokers        map[int32]Broker
	topics         ordered.Map[*Topic] // by name
	names          ordered.Map[string] // topic names, keyed by the bytes of the topic id
	partitions     int                 // total number of partitions
	nextProducerID int64
	groups         ordered.Map[*Group]
	configs        *resourceConfigs // nil if there are none
	quotas         *tree[QuotaEntity, quotaValues]
	ipSpellings    *tree[ipSpelling, struct{}] // an index of the named ip entities in quotas
	acls           *tree[aclKey, bool]
	aclOffset      int64 // see ACLOffset; it is not encoded
	credentials    *tree[CredentialKey, Credential]
}

// NewImage returns the empty state of a cluster, before its first command.
func NewImage(clusterID string) *Image {
	return &Image{clusterID: clusterID}
}

// Offset returns the metadata offset of the newest change that the image contains.
func (im *Image) Offset() int64 { return im.offset }

// ClusterID returns the cluster's id, 22 characters of base64 as in Kafka.
func (im *Image) ClusterID() string { return im.clusterID }

// NextProducerID returns the first producer id that has not been given to a broker yet.
func (im *Image) NextProducerID() int64 { return im.nextProducerID }

// Broker returns the newest registration of a broker, and whether there is one.
func (im *Image) Broker(id int32) (Broker, bool) {
	b, ok := im.brokers[id]
	return b, ok
}

// Brokers returns every registered broker, sorted by id.
func (im *Image) Brokers() []Broker {
	brokers := make([]Broker, 0, len(im.brokers))
	for _, id := range slices.Sorted(maps.Keys(im.brokers)) {
		brokers = append(brokers, im.brokers[id])
	}
	return brokers
}

// TopicByName returns a topic, or nil. The topic must not be changed.
func (im *Image) TopicByName(name string) *Topic {
	t, _ := ordered.Get(im.topics, name)
	return t
}

// TopicByID returns a topic, or nil. The topic must not be changed.
func (im *Image) TopicByID(id UUID) *Topic {
	name, ok := ordered.Get(im.names, string(id[:]))
	if !ok {
		return nil
	}
	return im.TopicByName(name)
}

// FindTopic returns the topic that a request names, by its id or by its name. The error is
// ErrUnknownTopicID or ErrUnknownTopicOrPartition if there is none. The topic must not be changed.
func (im *Image) FindTopic(id UUID, name string, byID bool) (*Topic, error) {
	if byID {
		if t := im.TopicByID(id); t != nil {
			return t, nil
		}
		return nil, fmt.Errorf("%w: %s", ErrUnknownTopicID, id)
	}
	if t := im.TopicByName(name); t != nil {
		return t, nil
	}
	return nil, fmt.Errorf("%w: %q", ErrUnknownTopicOrPartition, name)
}

// Topics yields every topic, sorted by name. The topics must not be changed.
func (im *Image) Topics() iter.Seq[*Topic] {
	return func(yield func(*Topic) bool) {
		for _, t := range ordered.From(im.topics, "") {
			if !yield(t) {
				return
			}
		}
	}
}

// TopicCount returns how many topics there are.
func (im *Image) TopicCount() int { return ordered.Len(im.topics) }

// PartitionCount returns how many partitions all topics have together.
func (im *Image) PartitionCount() int { return im.partitions }

// Partition returns the state of one partition, and whether it exists.
func (im *Image) Partition(tp TopicIDPartition) (Partition, bool) {
	t := im.TopicByID(tp.Topic)
	if t == nil || tp.Partition < 0 || int(tp.Partition) >= len(t.Partitions) {
		return Partition{}, false
	}
	return t.Partitions[tp.Partition], true
}
