package state

import (
	"fmt"

	"github.com/brokersim/brokersim/metadata"
)

// CreatePartitions gives topics more partitions, each topic independently.
type CreatePartitions struct {
	Topics       []NewPartitions
	Seed         uint64 // for the placement
	ValidateOnly bool   // return the usual result, but change nothing
	Limit        int32  // the maximum number of partitions in the cluster, including the new ones
}

// NewPartitions says how many partitions a topic is to have in all.
type NewPartitions struct {
	Topic      string
	Count      int32
	Assignment [][]int32 // replicas of each partition that is added; if nil, they are placed using the seed
}

func (c CreatePartitions) apply(w *execution) {
	b := newTopicBuilder(w, CreateTopics{Seed: c.Seed, Limit: c.Limit})
	for _, more := range c.Topics {
		made := CreatedTopic{Name: more.Topic, Partitions: more.Count}
		t := w.image.TopicByName(more.Topic)
		var partitions []metadata.Partition
		if partitions, made.Err = b.extend(t, more); made.Err == nil {
			made.ID = t.ID
			b.reservePartitions(len(partitions))
			if !c.ValidateOnly {
				w.result.Deltas = append(w.result.Deltas, metadata.PartitionsCreated{Topic: t.ID, Partitions: partitions})
			}
		}
		w.result.Created = append(w.result.Created, made)
	}
}

// extend returns the partitions to add to a topic. t is nil if the topic does not exist.
func (b *topicBuilder) extend(t *metadata.Topic, to NewPartitions) ([]metadata.Partition, error) {
	switch {
	case t == nil:
		return nil, fmt.Errorf("%w: %q", metadata.ErrUnknownTopicOrPartition, to.Topic)
	case t.Name == metadata.OffsetsTopic:
		return nil, fmt.Errorf("%w: %s is an internal topic, and its partition count determines which partition stores each group", metadata.ErrInvalidTopic, t.Name)
	case int(to.Count) <= len(t.Partitions):
		return nil, fmt.Errorf("%w: topic %q has %d partitions, and can only get more, not %d", metadata.ErrInvalidPartitions, t.Name, len(t.Partitions), to.Count)
	}
	more, rf := int(to.Count)-len(t.Partitions), len(t.Partitions[0].Target())
	if err := b.checkLimits(more); err != nil {
		return nil, err
	}
	if to.Assignment == nil {
		replicas, err := b.placer.place(more, rf)
		if err != nil {
			return nil, err
		}
		return b.partitions(replicas, len(t.Partitions))
	}
	if len(to.Assignment) != more {
		return nil, fmt.Errorf("%w: replicas are named for %d partitions, and %d are added", metadata.ErrInvalidReplicaAssignment, len(to.Assignment), more)
	}
	for i, replicas := range to.Assignment {
		if why := b.w.wrongReplicas(replicas, rf); why != "" {
			return nil, fmt.Errorf("%w: partition %d %s", metadata.ErrInvalidReplicaAssignment, len(t.Partitions)+i, why)
		}
	}
	return b.partitions(to.Assignment, len(t.Partitions))
}

func (c CreatePartitions) encode(e *metadata.Encoder) {
	e.Byte(tagCreatePartitions)
	e.Len(len(c.Topics))
	for _, t := range c.Topics {
		e.String(t.Topic)
		e.Int(int64(t.Count))
		e.Len(len(t.Assignment))
		for _, replicas := range t.Assignment {
			e.Int32s(replicas)
		}
	}
	e.Uint(c.Seed)
	e.Bool(c.ValidateOnly)
	e.Int(int64(c.Limit))
}

func decodeCreatePartitions(d *metadata.Decoder) CreatePartitions {
	return CreatePartitions{
		Topics: metadata.DecodeList(d, 3, func(d *metadata.Decoder) NewPartitions {
			return NewPartitions{Topic: d.String(), Count: d.Int32(), Assignment: metadata.DecodeList(d, 1, (*metadata.Decoder).Int32s)}
		}),
		Seed: d.Uint(), ValidateOnly: d.Bool(), Limit: d.Int32(),
	}
}

func (c CreatePartitions) encodeResult(e *metadata.Encoder, r Result) {
	for _, t := range r.Created {
		encodeError(e, t.Err)
		e.UUID(t.ID)
	}
}

func (c CreatePartitions) decodeResult(d *metadata.Decoder) (r Result) {
	for _, t := range c.Topics {
		r.Created = append(r.Created, CreatedTopic{Name: t.Topic, Partitions: t.Count, Err: decodeError(d), ID: d.UUID()})
	}
	return r
}
