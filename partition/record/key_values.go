package record

import (
	"encoding/binary"
	"fmt"
	"iter"

	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/metadata"
)

// A KeyValue is a record without its headers, for code that stores a key-value table in a log.
type KeyValue struct {
	Offset     int64
	Timestamp  int64  // ms since 1970
	Key, Value []byte // nil: null
}

// KeyValues yields the records of batches that Read returned, in order, and skips control
// batches. If records cannot be decompressed or do not fit their batch, it ends with
// ErrCorruptMessage. Keys and values are valid until the next step.
func KeyValues(batches []byte) iter.Seq2[KeyValue, error] {
	return func(yield func(KeyValue, error) bool) {
		var decoder codec.Decoder
		for b := range Batches(batches) {
			if b.Control() {
				continue
			}
			unpacked, err := decoder.Decompress(b.Codec(), b.Records())
			if err != nil {
				yield(KeyValue{}, fmt.Errorf("%w: the batch at offset %d: %w", metadata.ErrCorruptMessage, b.BaseOffset(), err))
				return
			}
			w := b.Iterate(unpacked)
			for w.Next() {
				if !yield(KeyValue{b.BaseOffset() + w.Offset, b.timestampOf(&w.Record), w.Key, w.value()}, nil) {
					return
				}
			}
			if w.why != "" {
				yield(KeyValue{}, fmt.Errorf("%w: the batch at offset %d: %w", metadata.ErrCorruptMessage, b.BaseOffset(), w.why))
				return
			}
		}
	}
}

// value is the record's value, nil if it is null.
func (r *Record) value() []byte {
	if r.Tombstone {
		return nil
	}
	_, n := varint(r.afterTimestamp, maxVarint64Bytes) // skip the offset delta
	_, value, _ := skipField(r.afterTimestamp[n:], maxVarint64Bytes)
	size, n := varint(value, maxVarint64Bytes)
	return value[n : n+int(size)]
}

// BatchOf returns an uncompressed batch of records without a producer, as a client would send it.
// Every record gets the timestamp ms; the log will give the records their offsets.
func BatchOf(records []KeyValue, ms int64) Batch { return batchOf(records, ms, metadata.NoProducer, 0) }

func batchOf(records []KeyValue, ms int64, p metadata.Producer, attributes uint16) Batch {
	b := make(Batch, HeaderSize, HeaderSize+64*len(records))
	b[atMagic] = 2
	be := binary.BigEndian
	be.PutUint32(b[atLeaderEpoch:], ^uint32(0))
	be.PutUint16(b[atAttributes:], attributes)
	be.PutUint32(b[atLastOffsetDelta:], uint32(len(records)-1))
	be.PutUint64(b[atBaseTimestamp:], uint64(ms))
	be.PutUint64(b[atMaxTimestamp:], uint64(ms))
	be.PutUint64(b[atProducerID:], uint64(p.ID))
	be.PutUint16(b[atProducerEpoch:], uint16(p.Epoch))
	be.PutUint32(b[atBaseSequence:], ^uint32(0))
	be.PutUint32(b[atCount:], uint32(len(records)))
	var body []byte
	for i, kv := range records {
		body = append(body[:0], 0, 0) // attributes; the same timestamp
		body = binary.AppendVarint(body, int64(i))
		body = appendField(body, kv.Key)
		body = appendField(body, kv.Value)
		body = append(body, 0) // headers
		b = binary.AppendVarint(b, int64(len(body)))
		b = append(b, body...)
	}
	be.PutUint32(b[atLength:], uint32(len(b)-lengthOverhead))
	b.updateCRC()
	return b
}

func appendField(b, field []byte) []byte {
	if field == nil {
		return binary.AppendVarint(b, -1)
	}
	return append(binary.AppendVarint(b, int64(len(field))), field...)
}
