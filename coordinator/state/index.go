package state

import (
	"slices"

	"github.com/tidwall/btree"

	"github.com/brokersim/brokersim/metadata"
)

// An index finds topics by what an image does not sort them by, so that a command looks only at those
// that it concerns. It may also name a topic that has moved away from a broker: to look at that one
// changes nothing.
type index struct {
	alike map[string]string            // names by metadata.CollisionKey
	on    map[int32]*btree.Set[string] // by broker: the names of the topics of which it has a replica
}

func newIndex(im *metadata.Image) index {
	x := index{alike: map[string]string{}, on: map[int32]*btree.Set[string]{}}
	for t := range im.Topics() {
		x.add(t)
	}
	return x
}

// follow takes over the changes of a command that was given the state before.
func (x index) follow(before *metadata.Image, deltas []metadata.Delta) {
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
	x.alike[metadata.CollisionKey(t.Name)] = t.Name
	x.place(t.Name, t.Partitions)
}

func (x index) place(topic string, partitions []metadata.Partition) {
	for _, p := range partitions {
		for _, id := range p.Replicas {
			if x.on[id] == nil {
				x.on[id] = new(btree.Set[string])
			}
			x.on[id].Insert(topic)
		}
	}
}

func (x index) remove(t *metadata.Topic) {
	delete(x.alike, metadata.CollisionKey(t.Name))
	for _, names := range x.on {
		names.Delete(t.Name)
	}
}
