package record

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"iter"
	"math"
	"slices"

	"github.com/brokersim/brokersim/internal/kafka/codec"
)

// A Batch is the bytes of one record batch of message format 2, seen through its header. The
// accessors may be used on any HeaderSize bytes; doc.go shows the layout.
type Batch []byte

// HeaderSize is the number of bytes that a batch has before its records.
const HeaderSize = 61

// NoTimestamp is the timestamp of records that have none, and of a segment without records.
const NoTimestamp = -1

// The positions of the header's fields.
const (
	atBaseOffset      = 0
	atLength          = 8 // the length counts the bytes after this field
	atLeaderEpoch     = 12
	atMagic           = 16
	atCRC             = 17
	atAttributes      = 21
	atLastOffsetDelta = 23
	atBaseTimestamp   = 27
	atMaxTimestamp    = 35
	atProducerID      = 43
	atProducerEpoch   = 51
	atBaseSequence    = 53
	atCount           = 57

	lengthOverhead = 12 // the bytes of a batch that its length field does not count
)

// ChecksumStart is the position from which on the CRC covers everything.
const ChecksumStart = atAttributes

// The bits of the attributes.
const (
	codecMask        = 0x07
	logAppendTimeBit = 1 << 3
	transactionalBit = 1 << 4
	controlBit       = 1 << 5
	horizonBit       = 1 << 6
	knownBits        = codecMask | logAppendTimeBit | transactionalBit | controlBit | horizonBit
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (b Batch) i16(at int) int16 { return int16(binary.BigEndian.Uint16(b[at:])) }
func (b Batch) i32(at int) int32 { return int32(binary.BigEndian.Uint32(b[at:])) }
func (b Batch) i64(at int) int64 { return int64(binary.BigEndian.Uint64(b[at:])) }

// BaseOffset is the offset of the batch's original first record, which compaction may have removed.
func (b Batch) BaseOffset() int64 { return b.i64(atBaseOffset) }

// LastOffset is the offset of the batch's original last record, which compaction may have removed.
func (b Batch) LastOffset() int64 { return b.BaseOffset() + int64(b.LastOffsetDelta()) }

// NextOffset is the offset after the batch. The next batch begins there, unless there is a gap.
func (b Batch) NextOffset() int64 { return b.LastOffset() + 1 }

// Size is the number of bytes of the whole batch, as its header says.
func (b Batch) Size() int64 { return int64(b.i32(atLength)) + lengthOverhead }

// LeaderEpoch is the epoch of the leader that appended the batch.
func (b Batch) LeaderEpoch() int32 { return b.i32(atLeaderEpoch) }

// Magic is the message format.
func (b Batch) Magic() int8 { return int8(b[atMagic]) }

// CRC is the checksum as stored.
func (b Batch) CRC() uint32 { return binary.BigEndian.Uint32(b[atCRC:]) }

// Attributes are the batch's flags; the methods below name them.
func (b Batch) Attributes() int16 { return b.i16(atAttributes) }

// Codec is how the records are compressed.
func (b Batch) Codec() codec.Type { return codec.Type(b.Attributes() & codecMask) }

// LogAppendTime reports whether MaxTimestamp is the leader's time and holds for all records.
func (b Batch) LogAppendTime() bool { return b.Attributes()&logAppendTimeBit != 0 }

// Transactional reports whether the batch is part of a transaction.
func (b Batch) Transactional() bool { return b.Attributes()&transactionalBit != 0 }

// Control reports whether the records are for the protocol and not for clients.
func (b Batch) Control() bool { return b.Attributes()&controlBit != 0 }

// LastOffsetDelta is the last record's offset, counted from the base.
func (b Batch) LastOffsetDelta() int32 { return b.i32(atLastOffsetDelta) }

// BaseTimestamp, in milliseconds, is what the records' timestamps are counted from.
func (b Batch) BaseTimestamp() int64 { return b.i64(atBaseTimestamp) }

// MaxTimestamp is the newest timestamp in the batch, in milliseconds.
func (b Batch) MaxTimestamp() int64 { return b.i64(atMaxTimestamp) }

// ProducerID is the id of the idempotent producer, or -1.
func (b Batch) ProducerID() int64 { return b.i64(atProducerID) }

// ProducerEpoch is the epoch of the idempotent producer.
func (b Batch) ProducerEpoch() int16 { return b.i16(atProducerEpoch) }

// BaseSequence is the producer's sequence number of the first record.
func (b Batch) BaseSequence() int32 { return b.i32(atBaseSequence) }

// LastSequence is the producer's sequence number of the last record. 2^31-1 is followed by 0.
func (b Batch) LastSequence() int32 { return AddSequence(b.BaseSequence(), b.LastOffsetDelta()) }

// Count is the number of records, as the header says.
func (b Batch) Count() int32 { return b.i32(atCount) }

// Records is what follows the header, possibly compressed.
func (b Batch) Records() []byte { return b[HeaderSize:] }

// Checksum computes the batch's checksum, which equals CRC if the batch is intact.
func (b Batch) Checksum() (sum uint32) {
	for chunk := range slices.Chunk(b[ChecksumStart:], checksumChunkBytes) {
		sum = crc32.Update(sum, castagnoli, chunk)
	}
	return sum
}

// checksumChunkBytes keeps the memory accesses of hash/crc32 nearly sequential. On amd64, for inputs of 4,032 bytes
// or more it reads at three places 1,344 bytes apart, which is slower for bytes that are not in the CPU cache, as a
// follower's mostly are. For smaller inputs it works in steps of 504 bytes, after up to 7 bytes for alignment.
const checksumChunkBytes = 7*504 + 8

// SetBaseOffset patches the base offset, which the CRC does not cover.
func (b Batch) SetBaseOffset(offset int64) {
	binary.BigEndian.PutUint64(b[atBaseOffset:], uint64(offset))
}

// SetLeaderEpoch patches the leader epoch, which the CRC does not cover.
func (b Batch) SetLeaderEpoch(epoch int32) {
	binary.BigEndian.PutUint32(b[atLeaderEpoch:], uint32(epoch))
}

func (b Batch) setMaxTimestamp(ms int64, logAppendTime bool) {
	attributes := b.Attributes() &^ logAppendTimeBit
	if logAppendTime {
		attributes |= logAppendTimeBit
	}
	binary.BigEndian.PutUint16(b[atAttributes:], uint16(attributes))
	binary.BigEndian.PutUint64(b[atMaxTimestamp:], uint64(ms))
	b.updateCRC()
}

// setCodec brings the length, the codec and the checksum into line with records that have just
// been replaced.
func (b Batch) setCodec(t codec.Type) {
	binary.BigEndian.PutUint32(b[atLength:], uint32(len(b)-lengthOverhead))
	binary.BigEndian.PutUint16(b[atAttributes:], uint16(b.Attributes()&^codecMask|int16(t)))
	b.updateCRC()
}

func (b Batch) updateCRC() { binary.BigEndian.PutUint32(b[atCRC:], b.Checksum()) }

// HeaderFault returns why a header is invalid, whatever follows it, or "" if it is valid. It reads
// HeaderSize bytes.
func (b Batch) HeaderFault() string {
	switch {
	case b.Size() < HeaderSize:
		return "its length is too small for a batch"
	case b.Magic() != 2:
		return "its message format is not 2"
	case b.BaseOffset() < 0 || b.LastOffsetDelta() < 0 || b.BaseOffset() > math.MaxInt64-math.MaxInt32-1:
		return "its offsets are impossible"
	case b.Count() < 0:
		return "its number of records is negative"
	case b.Attributes()&^knownBits != 0:
		return "its attributes are unknown"
	}
	return ""
}

// FaultIn is like HeaderFault, but also checks that the batch fits into room bytes. b needs no
// more than the header, and may be shorter if room is.
func (b Batch) FaultIn(room int64) string {
	if len(b) < HeaderSize || room < HeaderSize {
		return "it ends within the header of a batch"
	}
	why := b.HeaderFault()
	if why == "" && b.Size() > room {
		why = "it ends within a batch"
	}
	return why
}

// Batches yields the batches in b, up to the first one that is cut off or has an impossible
// header. It checks no CRC.
func Batches(b []byte) iter.Seq[Batch] {
	return func(yield func(Batch) bool) {
		for {
			next, rest := cutFirstBatch(b)
			if next == nil || !yield(next) {
				return
			}
			b = rest
		}
	}
}

// NextPossibleHeader returns the first position in b at which the header of a batch may lie, judging by a
// single byte; -1 if there is none.
func NextPossibleHeader(b []byte) int {
	return bytes.IndexByte(b[atMagic:len(b)-HeaderSize+atMagic+1], 2)
}

// cutFirstBatch splits b after its first batch, which is nil if b does not begin with a whole one.
func cutFirstBatch(b []byte) (Batch, []byte) {
	h := Batch(b)
	if h.FaultIn(int64(len(b))) != "" {
		return nil, b
	}
	return h[:h.Size():h.Size()], b[h.Size():]
}

// AddSequence returns the sequence number that is n after seq. 2^31-1 is followed by 0.
func AddSequence(seq, n int32) int32 { return (seq + n) & math.MaxInt32 }

// SubtractSequence returns the sequence number that is n before seq.
func SubtractSequence(seq, n int32) int32 { return (seq - n) & math.MaxInt32 }
