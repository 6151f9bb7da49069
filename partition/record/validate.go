package record

import (
	"errors"
	"math"
	"time"

	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/metadata"
)

// A Validator checks the batches that clients want to append, like Kafka's LogValidator. It holds
// the buffers for decompression, so that they are reused, and serves one goroutine at a time.
type Validator struct{ decoder codec.Decoder }

// Rules are the topic configs that govern the validation of a client's batch, under Kafka's names.
type Rules struct {
	MaxMessageBytes int
	SegmentBytes    int
	CompressionType string // "producer" leaves batches as they came
	Compacted       bool   // records need keys
	LogAppendTime   bool   // records get the leader's time instead of the client's

	MaxDecompressedBytes int // of one record in a compressed batch; 0 means no limit

	TimestampBeforeMax, TimestampAfterMax time.Duration // may be NoLimit
}

// NoLimit is the longest Duration, 292 years, and turns a timestamp check off. Longer configs map to it,
// because some clients send timestamps that are further off than that, for example in microseconds.
const NoLimit time.Duration = math.MaxInt64

// Validate checks one batch from a client and corrects its timestamps, patching b in place. It
// returns the batch in b, or a new one if the topic asks for another compression than it has.
func (v *Validator) Validate(b []byte, cfg *Rules, now time.Time) (Batch, error) {
	batch, err := singleBatch(b)
	if err != nil {
		return nil, err
	}
	if err := checkHeader(batch, cfg); err != nil {
		return nil, err
	}
	records, err := v.records(batch)
	if err != nil {
		return nil, err
	}
	w, err := checkRecords(records, batch)
	if err != nil {
		return nil, err
	}
	if limit := cfg.MaxDecompressedBytes; limit > 0 && len(records) > limit && batch.Codec() != codec.None {
		if err := checkRecordSizes(records, limit); err != nil {
			return nil, err
		}
	}
	if t := requirementsOf(batch, cfg, now); !t.metByAll(w, batch) {
		if err := t.check(records, batch); err != nil {
			return nil, err
		}
	}
	if want, ok := codec.Named(cfg.CompressionType); ok && want != batch.Codec() {
		if batch, err = recompress(batch, want, records); err != nil {
			return nil, err
		}
		if len(batch) > cfg.MaxMessageBytes {
			return nil, errTooLarge
		}
	}
	if len(batch) > cfg.SegmentBytes {
		return nil, batchError{metadata.ErrRecordListTooLarge, "it is larger than segment.bytes"}
	}
	if batch.HasHorizon() {
		batch.clearHorizon() // a horizon set by the client would let the first compaction drop its tombstones
	}
	newest := max(w.newest, NoTimestamp)
	if cfg.LogAppendTime {
		newest = now.UnixMilli()
	}
	if cfg.LogAppendTime || batch.LogAppendTime() || newest != batch.MaxTimestamp() {
		batch.setMaxTimestamp(newest, cfg.LogAppendTime)
	}
	return batch, nil
}

// checkRecordSizes rejects a batch if one of its records, which have passed checkRecords, is larger than limit.
func checkRecordSizes(records []byte, limit int) error {
	for len(records) > 0 {
		size, n := varint(records, maxVarint32Bytes)
		if size > int64(limit) {
			return batchError{metadata.ErrInvalidRecord, "a record is larger than max.decompressed.message.bytes"}
		}
		records = records[n+int(size):]
	}
	return nil
}

// records returns the decompressed records of a batch. Kafka has no specific error code for records that
// cannot be decompressed.
func (v *Validator) records(b Batch) ([]byte, error) {
	records, err := v.decoder.DecompressPortable(b.Codec(), b.Records())
	if err == nil {
		return records, nil
	}
	if errors.Is(err, codec.ErrTooLarge) {
		return nil, batchError{metadata.ErrMessageTooLarge, err.Error()}
	}
	return nil, batchError{metadata.ErrUnknownServer, "its records cannot be decompressed: " + err.Error()}
}

// A batchError says why a batch as a whole is rejected.
type batchError struct {
	err error // the error that the client gets
	why string
}

func (e batchError) Error() string { return e.why + ": " + e.err.Error() }
func (e batchError) Unwrap() error { return e.err }

var errTooLarge = batchError{metadata.ErrMessageTooLarge, "it is larger than max.message.bytes"}

// singleBatch returns the one batch that b must have. As in Kafka, it may be followed by the beginning of
// another one, which is ignored.
func singleBatch(b []byte) (Batch, error) {
	batch, err := firstBatch(b)
	switch {
	case err != nil:
		return nil, err
	case batch == nil:
		return nil, batchError{metadata.ErrInvalidRecord, "there is no whole batch"}
	case batch.Magic() != 2:
		return nil, batchError{metadata.ErrInvalidRecord, "it has message format 0 or 1"}
	case len(batch) < HeaderSize:
		return nil, batchError{metadata.ErrCorruptMessage, "it is shorter than the header of a batch"}
	}
	another, err := firstBatch(b[len(batch):])
	if err == nil && another != nil {
		err = batchError{metadata.ErrInvalidRecord, "more than one batch for a partition"}
	}
	return batch, err
}

// firstBatch returns the first batch in b, in whatever format and perhaps without a whole header. It
// returns nil if there is none, or only its beginning.
func firstBatch(b []byte) (Batch, error) {
	const smallest = 14 // bytes after the length field in the smallest message, which has format 0
	if len(b) < lengthOverhead {
		return nil, nil
	}
	size := Batch(b).Size()
	switch {
	case size < lengthOverhead+smallest:
		return nil, batchError{metadata.ErrCorruptMessage, "its length is wrong"}
	case len(b) > atMagic && b[atMagic] > 2:
		return nil, batchError{metadata.ErrCorruptMessage, "its message format is unknown"}
	case size > int64(len(b)):
		return nil, nil
	}
	return b[:size:size], nil
}

func checkHeader(b Batch, cfg *Rules) error {
	why, err := "", metadata.ErrInvalidRecord
	switch {
	case len(b) > cfg.MaxMessageBytes:
		return errTooLarge
	case b.Checksum() != b.CRC():
		why, err = "its checksum is wrong", metadata.ErrCorruptMessage
	case b.Count() <= 0:
		why = "it has no records"
	case int64(b.LastOffsetDelta())+1 != int64(b.Count()):
		why = "its number of records contradicts its offsets"
	case b.Control():
		why = "clients may not write control batches"
	case b.Transactional() && b.ProducerID() < 0:
		why = "it is transactional and has no producer id"
	case b.Attributes()&^knownBits != 0:
		why = "its attributes are unknown"
	case b.ProducerID() >= 0 && (b.BaseSequence() < 0 && !b.Transactional() || b.ProducerEpoch() < 0):
		why = "its producer has an id and no sequence number or epoch"
	case !b.Codec().Known():
		why, err = "it is compressed in an unknown way", metadata.ErrUnknownServer
	default:
		return nil
	}
	return batchError{err, why}
}

// AddMillis adds without overflow: a sum that does not fit becomes the largest or smallest int64.
func AddMillis(a, b int64) int64 {
	sum := a + b
	switch {
	case a > 0 && b > 0 && sum < 0:
		return math.MaxInt64
	case a < 0 && b < 0 && sum >= 0:
		return math.MinInt64
	}
	return sum
}

// recompress returns the batch with its records compressed with another codec. Apart from compaction,
// this is the only case in which a batch is re-encoded.
func recompress(b Batch, want codec.Type, records []byte) (Batch, error) {
	packed, err := codec.Compress(want, records)
	if err != nil {
		return nil, batchError{metadata.ErrUnknownServer, err.Error()}
	}
	fresh := append(append(make(Batch, 0, HeaderSize+len(packed)), b[:HeaderSize]...), packed...)
	fresh.setCodec(want)
	return fresh, nil
}
