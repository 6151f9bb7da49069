package record

import (
	"encoding/binary"

	"github.com/brokersim/brokersim/internal/kafka/codec"
)

// HasHorizon reports whether the base timestamp is the batch's delete horizon: from then on its
// tombstones may be dropped. The records' timestamps are still relative to the base timestamp.
func (b Batch) HasHorizon() bool { return b.Attributes()&horizonBit != 0 }

func (b Batch) clearHorizon() {
	binary.BigEndian.PutUint16(b[atAttributes:], uint16(b.Attributes()&^horizonBit))
	b.updateCRC()
}

// NewestTimestamp returns the largest timestamp of the records that the batch still has.
func (b Batch) NewestTimestamp() int64 {
	if b.Count() == 0 {
		return NoTimestamp // an empty batch keeps MaxTimestamp only for the producer state
	}
	return b.MaxTimestamp()
}

// SetRetained updates the header after compaction has removed records. The offsets and the producer's
// sequence numbers are unchanged, so that the next batch still continues them.
func (b Batch) SetRetained(count int32, base, newest int64, horizon bool) {
	attributes := b.Attributes()
	if horizon {
		attributes |= horizonBit
	}
	binary.BigEndian.PutUint16(b[atAttributes:], uint16(attributes))
	binary.BigEndian.PutUint64(b[atBaseTimestamp:], uint64(base))
	binary.BigEndian.PutUint64(b[atMaxTimestamp:], uint64(newest))
	binary.BigEndian.PutUint32(b[atCount:], uint32(count))
	b.setCodec(b.Codec())
}

// AppendEmpty appends the batch without its records.
func (b Batch) AppendEmpty(out []byte) []byte {
	at := len(out)
	out = append(out, b[:HeaderSize]...)
	e := Batch(out[at:])
	binary.BigEndian.PutUint16(e[atAttributes:], uint16(b.Attributes()&^horizonBit))
	binary.BigEndian.PutUint64(e[atBaseTimestamp:], uint64(1<<64-1)) // -1: none
	binary.BigEndian.PutUint32(e[atCount:], 0)
	e.setCodec(codec.None)
	return out
}
