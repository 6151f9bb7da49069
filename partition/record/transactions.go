package record

import (
	"encoding/binary"

	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/metadata"
)

// The record of a marker:
//
//	key    version int16 = 0 │ type int16
//	value  version int16 = 0 │ coordinator epoch int32
//
// A later version may add fields after these.
const (
	markerKeySize   = 4
	markerValueSize = 6
	atMarkerField   = 2 // position of the type or the epoch, after the version

	abortType  = 0
	commitType = 1
)

// Producer returns the batch's producer id and epoch; metadata.NoProducer if it is neither idempotent nor
// transactional.
func (b Batch) Producer() metadata.Producer {
	return metadata.Producer{ID: b.ProducerID(), Epoch: b.ProducerEpoch()}
}

// TransactionalBatchOf is like BatchOf for records that a broker adds to a producer's transaction. They
// have no sequence numbers.
func TransactionalBatchOf(records []KeyValue, ms int64, p metadata.Producer) Batch {
	return batchOf(records, ms, p, transactionalBit)
}

// MarkerBatchOf returns the control batch that ends a transaction.
func MarkerBatchOf(m metadata.Marker, ms int64) Batch {
	key, value := make([]byte, markerKeySize), make([]byte, markerValueSize)
	if m.Commit {
		binary.BigEndian.PutUint16(key[atMarkerField:], commitType)
	}
	binary.BigEndian.PutUint32(value[atMarkerField:], uint32(m.CoordinatorEpoch))
	return batchOf([]KeyValue{{Key: key, Value: value}}, ms, m.Producer, transactionalBit|controlBit)
}

// Marker decodes the marker in a complete batch. Version is not set, since logs do not store it. ok is false for
// data, for other control batches, and for the bare header that Kafka's compaction leaves of a marker.
func (b Batch) Marker() (m metadata.Marker, ok bool) {
	if !b.Control() || b.Codec() != codec.None {
		return m, false
	}
	w := b.Iterate(b.Records())
	if !w.Next() || len(w.Key) < markerKeySize {
		return m, false
	}
	kind, value := binary.BigEndian.Uint16(w.Key[atMarkerField:]), w.value()
	if kind != abortType && kind != commitType || len(value) < markerValueSize {
		return m, false
	}
	epoch := int32(binary.BigEndian.Uint32(value[atMarkerField:]))
	return metadata.Marker{Producer: b.Producer(), Commit: kind == commitType, CoordinatorEpoch: epoch}, true
}
