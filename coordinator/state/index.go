package state

import (
	"slices"

	"github.com/brokersim/brokersim/internal/base/ordered"
	"github.com/brokersim/brokersim/metadata"
)

// An index finds topics by collision key and by broker, which the image cannot do, so that a command reads only the
// topics that it affects. It may still list a topic for a broker from which the topic has moved away; that is
// harmless.
type index struct {
	byCollisionKey map[string]string                // names by metadata.CollisionKey
	byBroker       map[int32]*ordered.Map[struct{}] // by broker: the names of the topics of which it has a replica
}

func newIndex(im *metadata.Image) index {
	x := index{byCollisionKey: map[string]string{}, byBroker: map[int32]*ordered.Map[struct{}]{}}
	for t := range im.Topics() {
		x.add(t)
	}
	return x
}

// update applies a command's deltas to the index. before is the image from before the command.
func (x index) update(before *metadata.Image, deltas []metadata.Delta) {
	for _, d := range deltas {
		switch d := d.(type) {
		case metadata.TopicCreated:
			x.add(&d.Topic)
		case metadata.PartitionsCreated:
			x.place(before.TopicByID(d.Topic).Name, d.Partitions)
		case metadata.PartitionChanged:
			if t := before.TopicByID(d.Topic); !slices.Equal(t.Partitions[d.Partition].Replicas, d.State.Replicas) {
				x.place(t.Name, []metadata.Partition{d.State})
			}
		case metadata.TopicDeleted:
			x.remove(before.TopicByID(d.ID))
		}
	}
}

func (x index) add(t *metadata.Topic) {
	x.byCollisionKey[metadata.CollisionKey(t.Name)] = t.Name
	x.place(t.Name, t.Partitions)
}

func (x index) place(topic string, partitions []metadata.Partition) {
	for _, p := range partitions {
		for _, id := range p.Replicas {
			if x.byBroker[id] == nil {
				x.byBroker[id] = new(ordered.Map[struct{}])
			}
			ordered.Set(x.byBroker[id], topic, struct{}{})
		}
	}
}

func (x index) remove(t *metadata.Topic) {
	delete(x.byCollisionKey, metadata.CollisionKey(t.Name))
	for _, names := range x.byBroker {
		ordered.Delete(names, t.Name)
	}
}
