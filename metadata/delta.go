package metadata

import (
	"maps"
	"slices"

	"github.com/brokersim/brokersim/internal/base/ordered"
)

// A Delta is one change to an Image. All deltas of a command are numbered with the command's
// metadata offset; brokers apply them in order.
type Delta interface {
	apply(*edit)
	encode(*Encoder)
}

// BrokerRegistered replaces everything that is known about a broker: its registration and whether
// it is fenced or shutting down.
type BrokerRegistered struct{ Broker Broker }

// BrokerUnregistered removes a broker. Partitions may still name it as a replica.
type BrokerUnregistered struct{ ID int32 }

// TopicCreated adds a topic with its partitions.
type TopicCreated struct{ Topic Topic }

// TopicDeleted removes a topic; its id is never used again.
type TopicDeleted struct{ ID UUID }

// TopicConfigured replaces the configs that are set on a topic.
type TopicConfigured struct {
	ID      UUID
	Configs map[string]string
}

// PartitionChanged replaces the state of a partition. The new state has a higher partition epoch
// than the old one.
type PartitionChanged struct {
	TopicIDPartition
	State Partition
}

// PartitionsCreated adds partitions to a topic, after those that it has.
type PartitionsCreated struct {
	Topic      UUID
	Partitions []Partition
}

// ProducerIDsAllocated records that all ids below Next have been given out.
type ProducerIDsAllocated struct{ Next int64 }

// Apply returns the image that results from applying deltas, numbered offset, to im. It leaves im
// unchanged; the two images share what did not change. A delta for a topic that im does not know is
// ignored, because that topic has been deleted.
func (im *Image) Apply(offset int64, deltas []Delta) *Image {
	next := *im
	next.offset = offset
	next.topics, next.names, next.groups = ordered.Fork(im.topics), ordered.Fork(im.names), ordered.Fork(im.groups)
	e := edit{Image: &next}
	for _, d := range deltas {
		d.apply(&e)
	}
	return &next
}

// edit is an image that is being derived from another one. It copies the brokers and each topic once,
// before the first write to them.
type edit struct {
	*Image
	ownBrokers     bool
	ownQuotas      bool
	ownACLs        bool
	ownCredentials bool
	own            map[*Topic]bool // the topics that this edit has already copied
}

func (e *edit) writableBrokers() map[int32]Broker {
	if !e.ownBrokers {
		e.brokers, e.ownBrokers = cloneMap(e.brokers), true
	}
	return e.brokers
}

// writableTopic returns a copy of the topic that may be written to, or nil if
// there is no such topic.
func (e *edit) writableTopic(id UUID) *Topic {
	t := e.TopicByID(id)
	if t == nil || e.own[t] {
		return t
	}
	return e.put(*t)
}

// put stores a copy of a topic that may be written to.
func (e *edit) put(t Topic) *Topic {
	t.Partitions = slices.Clone(t.Partitions)
	if e.own == nil {
		e.own = map[*Topic]bool{}
	}
	e.own[&t] = true
	ordered.Set(&e.topics, t.Name, &t)
	return &t
}

func (d BrokerRegistered) apply(e *edit) { e.writableBrokers()[d.Broker.ID] = d.Broker }

func (d BrokerUnregistered) apply(e *edit) { delete(e.writableBrokers(), d.ID) }

func (d TopicCreated) apply(e *edit) {
	TopicDeleted{ID: d.Topic.ID}.apply(e) // keep ids unique, even if the delta is inconsistent
	if old := e.TopicByName(d.Topic.Name); old != nil {
		TopicDeleted{ID: old.ID}.apply(e)
	}
	e.put(d.Topic)
	ordered.Set(&e.names, string(d.Topic.ID[:]), d.Topic.Name)
	e.partitions += len(d.Topic.Partitions)
}

func (d TopicDeleted) apply(e *edit) {
	if t := e.TopicByID(d.ID); t != nil {
		ordered.Delete(&e.topics, t.Name)
		ordered.Delete(&e.names, string(d.ID[:]))
		e.partitions -= len(t.Partitions)
	}
}

func (d TopicConfigured) apply(e *edit) {
	if t := e.writableTopic(d.ID); t != nil {
		t.Configs = maps.Clone(d.Configs)
	}
}

func (d PartitionChanged) apply(e *edit) {
	if _, ok := e.Partition(d.TopicIDPartition); ok {
		e.writableTopic(d.Topic).Partitions[d.Partition] = d.State
	}
}

func (d PartitionsCreated) apply(e *edit) {
	if t := e.writableTopic(d.Topic); t != nil {
		t.Partitions = append(t.Partitions, d.Partitions...)
		e.partitions += len(d.Partitions)
	}
}

func (d ProducerIDsAllocated) apply(e *edit) { e.nextProducerID = d.Next }

func cloneMap[K comparable, V any](m map[K]V) map[K]V {
	c := make(map[K]V, len(m)+1)
	maps.Copy(c, m)
	return c
}
