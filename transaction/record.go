package transaction

// The records of __transaction_state are Kafka's: TransactionLogKey, and TransactionLogValue in version
// 1. A record without a value says that the id has expired.

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

const (
	valueVersion = 1

	// These two tagged fields are brokersim's own. Their numbers are far from those that Kafka assigns.
	lastTag    = 10000 // of the value: the epoch that goes with PreviousProducerId, an int16
	topicIDTag = 10000 // of a topic: its id
)

// CheckID returns ErrInvalidRequest if a transactional id is empty or too long for a record key.
func CheckID(id string) error {
	if id == "" || len(id) > math.MaxInt16 {
		return fmt.Errorf("%w: a transactional id has 1 to %d bytes, not %d", metadata.ErrInvalidRequest, math.MaxInt16, len(id))
	}
	return nil
}

// Key returns the key of the entry's record.
func (e Entry) Key() []byte {
	k := kmsg.TxnMetadataKey{TransactionalID: e.ID}
	return k.AppendTo(make([]byte, 0, 4+len(e.ID)))
}

// Value returns the value of the entry's record.
func (e Entry) Value() []byte {
	if e.State == Dead {
		return nil
	}
	v := kmsg.NewTxnMetadataValue()
	v.Version, v.State, v.ClientTransactionVersion = valueVersion, kmsg.TransactionState(e.State), int16(e.Version)
	v.ProducerID, v.ProducerEpoch, v.NextProducerID = e.Producer.ID, e.Producer.Epoch, e.NextID
	v.TimeoutMillis, v.StartTimestamp, v.LastUpdateTimestamp = int32(e.Timeout.Milliseconds()), e.StartMillis(), e.Updated.UnixMilli()
	if e.Last != metadata.NoProducer {
		v.PreviousProducerID = e.Last.ID
		v.UnknownTags.Set(lastTag, binary.BigEndian.AppendUint16(nil, uint16(e.Last.Epoch)))
	}
	if e.State != Empty {
		v.Topics = []kmsg.TxnMetadataValueTopic{}
	}
	for first, numbers := range ByTopic(e.Partitions) {
		t := kmsg.TxnMetadataValueTopic{Topic: first.Topic, Partitions: numbers}
		t.UnknownTags.Set(topicIDTag, first.TopicID[:])
		v.Topics = append(v.Topics, t)
	}
	return v.AppendTo(make([]byte, 0, 128))
}

// StartMillis returns Started as Kafka reports it: in ms since 1970, or -1.
func (e Entry) StartMillis() int64 {
	if e.Started.IsZero() {
		return -1
	}
	return e.Started.UnixMilli()
}

// Read decodes a record. One that is malformed, or of a version that is not known, is a
// metadata.ErrCorruptMessage.
func Read(key, value []byte) (Entry, error) {
	var k kmsg.TxnMetadataKey
	if err := k.ReadFrom(key); err != nil || k.Version != 0 {
		return Entry{}, fmt.Errorf("%w: a key of %d bytes names no transactional id", metadata.ErrCorruptMessage, len(key))
	}
	e := UnknownEntry(k.TransactionalID)
	if value == nil {
		return e, nil
	}
	var v kmsg.TxnMetadataValue
	if err := v.ReadFrom(value); err != nil || v.Version != valueVersion || v.State < 0 || State(v.State) >= Dead {
		return Entry{}, fmt.Errorf("%w: the state of transactional id %q, in version %d", metadata.ErrCorruptMessage, e.ID, v.Version)
	}
	e.State, e.Version = State(v.State), metadata.TransactionVersion(v.ClientTransactionVersion)
	e.Producer, e.NextID = metadata.Producer{ID: v.ProducerID, Epoch: v.ProducerEpoch}, v.NextProducerID
	e.Timeout, e.Updated = time.Duration(v.TimeoutMillis)*time.Millisecond, time.UnixMilli(v.LastUpdateTimestamp)
	if v.StartTimestamp >= 0 {
		e.Started = time.UnixMilli(v.StartTimestamp)
	}
	if epoch := taggedField(&v.UnknownTags, lastTag); len(epoch) == 2 {
		e.Last = metadata.Producer{ID: v.PreviousProducerID, Epoch: int16(binary.BigEndian.Uint16(epoch))}
	}
	for _, t := range v.Topics {
		var id metadata.UUID
		copy(id[:], taggedField(&t.UnknownTags, topicIDTag))
		for _, n := range t.Partitions {
			e.Partitions = append(e.Partitions, Partition{metadata.TopicPartition{Topic: t.Topic, Partition: n}, id})
		}
	}
	slices.SortFunc(e.Partitions, Partition.Compare)
	return e, nil
}

func taggedField(tags *kmsg.Tags, tag uint32) (value []byte) {
	tags.Each(func(t uint32, v []byte) {
		if t == tag {
			value = v
		}
	})
	return value
}
