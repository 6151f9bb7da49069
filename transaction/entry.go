package transaction

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// A State is the state of an id's newest transaction. The numbers are those in Kafka's records.
type State int8

// The states, under Kafka's names.
const (
	Empty          State = iota // the producer has begun no transaction
	Ongoing                     // partitions are added
	PrepareCommit               // decided; markers are being written
	PrepareAbort                //
	CompleteCommit              // every partition has its marker
	CompleteAbort               //
	Dead                        // the id is not known, or has expired
)

var stateNames = [...]string{"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "Dead"}

func (s State) String() string { return stateNames[s] }

// IsStateName reports whether Kafka has a state of that name. This includes PrepareEpochFence, which is never stored.
func IsStateName(name string) bool {
	return slices.Contains(stateNames[:], name) || name == "PrepareEpochFence"
}

// Prepared reports whether the transaction is decided, and some partition may lack its marker.
func (s State) Prepared() bool { return s == PrepareCommit || s == PrepareAbort }

// Complete reports whether the transaction has ended in every partition.
func (s State) Complete() bool { return s == CompleteCommit || s == CompleteAbort }

// Commits reports whether the state is PrepareCommit or CompleteCommit.
func (s State) Commits() bool { return s == PrepareCommit || s == CompleteCommit }

// A Partition is a partition of a transaction. It includes the topic id, so that a recreated topic of the
// same name is not part of the transaction.
type Partition struct {
	metadata.TopicPartition
	TopicID metadata.UUID
}

// ID returns the topic id and the partition number.
func (p Partition) ID() metadata.TopicIDPartition {
	return metadata.TopicIDPartition{Topic: p.TopicID, Partition: p.Partition}
}

// Compare orders partitions by topic and number.
func (p Partition) Compare(q Partition) int {
	return cmp.Or(cmp.Compare(p.Topic, q.Topic), bytes.Compare(p.TopicID[:], q.TopicID[:]), cmp.Compare(p.Partition, q.Partition))
}

// ByTopic groups consecutive partitions of the same topic. It yields the first of each group with all partition numbers.
func ByTopic(partitions []Partition) iter.Seq2[Partition, []int32] {
	return func(yield func(Partition, []int32) bool) {
		var numbers []int32
		for i, p := range partitions {
			numbers = append(numbers, p.Partition)
			if next := i + 1; next == len(partitions) || partitions[next].Topic != p.Topic || partitions[next].TopicID != p.TopicID {
				if !yield(partitions[next-len(numbers)], numbers) {
					return
				}
				numbers = nil
			}
		}
	}
}

// An Entry is the state of a transactional id. It is immutable: a step returns a new entry.
type Entry struct {
	ID string
	// Producer is the current producer id and epoch. While the transaction is prepared, the markers carry it.
	Producer metadata.Producer
	// Last is the same client's previous producer id and epoch, as long as the client may not know of the change;
	// otherwise it is metadata.NoProducer. It is used to recognize a retried request.
	Last metadata.Producer
	// NextID is the producer id to switch to after a prepared transaction that used the last epoch, or -1.
	NextID int64

	State      State
	Version    metadata.TransactionVersion // of the transaction's newest request
	Timeout    time.Duration
	Partitions []Partition // sorted; none unless the transaction is Ongoing or prepared
	Started    time.Time   // when the first partition was added; zero while Empty
	Updated    time.Time

	takenOver bool // a step with the cause TakenOver was already made for this producer; not persisted
}

// UnknownEntry returns the entry of an id of which there is no record.
func UnknownEntry(id string) Entry {
	return Entry{ID: id, State: Dead, Producer: metadata.NoProducer, Last: metadata.NoProducer, NextID: -1}
}

// lastEpoch is the highest epoch that a client gets.
const lastEpoch = math.MaxInt16 - 1

// ownedBy returns an error unless p is the id's producer.
func (e Entry) ownedBy(p metadata.Producer) error {
	switch {
	case e.State == Dead:
		return fmt.Errorf("%w: transactional id %q is not known, or has expired", metadata.ErrInvalidProducerIDMapping, e.ID)
	case p.ID != e.Producer.ID:
		return fmt.Errorf("%w: transactional id %q has producer %d, not %d", metadata.ErrInvalidProducerIDMapping, e.ID, e.Producer.ID, p.ID)
	case p.Epoch != e.Producer.Epoch || p.Epoch > lastEpoch:
		return e.fenced(p)
	}
	return nil
}

func (e Entry) fenced(p metadata.Producer) error {
	return fmt.Errorf("%w: transactional id %q has %v, not %v", metadata.ErrProducerFenced, e.ID, e.Producer, p)
}

// stateError wraps err, an error that is due to the entry's state, with the id and that state.
func (e Entry) stateError(err error) error {
	return fmt.Errorf("%w: transactional id %q is in state %v", err, e.ID, e.State)
}
