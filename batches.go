package brokersim

import (
	"fmt"

	"github.com/brokersim/brokersim/broker"
	"github.com/brokersim/brokersim/metadata"
)

// A Batch describes one stored batch of records.
type Batch struct {
	BaseOffset, LastOffset int64 // both inclusive: the batch's first and last record
	LeaderEpoch            int32
	Bytes                  int
	Sum                    uint32 // CRC-32C of all its bytes: equal batches have equal sums

	ProducerID    int64 // -1 unless its producer is idempotent
	ProducerEpoch int16
	Transactional bool
	Marker        bool // a control batch that ends the producer's transaction; consumers do not see it
	Commit        bool // for a marker: true for a commit, false for an abort
}

// Batches describes the batches that this broker's replica stores in the offset range [from, to), committed or not.
// It reads the replica's log directly, not over the protocol, so the replica need not be the leader. The first
// batch may begin before from. Batches that end above to are left out, and to must not lie within a batch. Replicas
// that agree return the same batches. The broker must be running, because disk calls of a paused broker block.
func (b *Broker) Batches(topic string, partition int32, from, to int64) ([]Batch, error) {
	run, tp, err := b.checkReadable(topic, partition)
	if err != nil {
		return nil, err
	}
	stored, err := run.Batches(tp, from, to)
	if err != nil {
		return nil, fmt.Errorf("read %s-%d on %v: %w", topic, partition, b.process, err)
	}
	batches := make([]Batch, len(stored))
	for i, s := range stored {
		batches[i] = Batch(s)
	}
	return batches, nil
}

// checkReadable returns the running broker and the partition's id. It fails if the broker is not running or does
// not know the topic.
func (b *Broker) checkReadable(topic string, partition int32) (_ *broker.Broker, tp metadata.TopicIDPartition, _ error) {
	run, up := b.mustExist().process.Current()
	if state := b.Process(); !up || state != Running {
		return nil, tp, fmt.Errorf("%v cannot be read: it is %s", b.process, state)
	}
	t := run.Image().TopicByName(topic)
	if t == nil {
		return nil, tp, fmt.Errorf("%v: %w: %s-%d%s", b.process, metadata.ErrUnknownTopicOrPartition, topic, partition, b.c.Snapshot().topicHint(topic))
	}
	return run, metadata.TopicIDPartition{Topic: t.ID, Partition: partition}, nil
}
