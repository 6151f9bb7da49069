package record

import (
	"errors"
	"math"
	"time"

	"github.com/brokersim/brokersim/internal/codec"
	"github.com/brokersim/brokersim/metadata"
)

// A Validator checks the batches that clients want to append, like Kafka's LogValidator. It holds
// the buffers for decompression, so that they are reused, and serves one goroutine at a time.
type Validator struct{ unpack codec.Decoder }

// Rules are the configs of a topic that decide about a client's batch, under Kafka's names.
type Rules struct {
	MaxMessageBytes int
	SegmentBytes    int
	CompressionType string // "producer" leaves batches as they came
	Compacted       bool   // records need keys
	LogAppendTime   bool   // the leader's clock decides, not the client's

	TimestampBeforeMax, TimestampAfterMax time.Duration // may be NoLimit
}

// NoLimit is the longest Duration, 292 years. Some clients send timestamps that are further off, such
// as microseconds, and a config that is longer stands for no limit.
const NoLimit time.Duration = math.MaxInt64

// Validate checks one batch from a client and corrects its timestamps, patching b in place. It
// returns the batch in b, or a new one if the topic asks for another compression than it has.
func (v *Validator) Validate(b []byte, cfg *Rules, now time.Time) (Batch, error) {
	batch, err := single(b)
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
	if t := requirementsOf(batch, cfg, now); !t.surelyMet(w, batch) {
		if err := t.check(records, batch); err != nil {
			return nil, err
		}
	}
	if want, ok := codec.Named(cfg.CompressionType); ok && want != batch.Codec() {
		if batch, err = repack(batch, want, records); err != nil {
			return nil, err
		}
		if len(batch) > cfg.MaxMessageBytes {
			return nil, tooLarge
		}
	}
	if len(batch) > cfg.SegmentBytes {
		return nil, refused{metadata.ErrRecordListTooLarge, "it is larger than segment.bytes"}
	}
	if batch.HasHorizon() {
		batch.clearHorizon() // the client's would let the first compaction drop its tombstones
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

// records returns the records of a batch, unpacked. Kafka has no error of its own for those that
// cannot be.
func (v *Validator) records(b Batch) ([]byte, error) {
	err := codec.Portable(b.Codec(), b.Records())
	if err == nil {
		var records []byte
		if records, err = v.unpack.Decompress(b.Codec(), b.Records()); err == nil {
			return records, nil
		}
	}
	if errors.Is(err, codec.ErrTooLarge) {
		return nil, refused{metadata.ErrMessageTooLarge, err.Error()}
	}
	return nil, refused{metadata.ErrUnknownServer, "its records cannot be unpacked: " + err.Error()}
}

// refused says why a batch as a whole is refused.
type refused struct {
	err error // what the client is told
	why string
}

func (r refused) Error() string { return r.why + ": " + r.err.Error() }
func (r refused) Unwrap() error { return r.err }

var tooLarge = refused{metadata.ErrMessageTooLarge, "it is larger than max.message.bytes"}

// single returns the one batch that b must have. As in Kafka, it may be followed by the beginning of
// another one, which is ignored.
func single(b []byte) (Batch, error) {
	batch, err := first(b)
	switch {
	case err != nil:
		return nil, err
	case batch == nil:
		return nil, refused{metadata.ErrInvalidRecord, "there is no whole batch"}
	case batch.Magic() != 2:
		return nil, refused{metadata.ErrInvalidRecord, "it has message format 0 or 1"}
	case len(batch) < HeaderSize:
		return nil, refused{metadata.ErrCorruptMessage, "it is shorter than the header of a batch"}
	}
	another, err := first(b[len(batch):])
	if err == nil && another != nil {
		err = refused{metadata.ErrInvalidRecord, "more than one batch for a partition"}
	}
	return batch, err
}

// first returns the first batch in b, in whatever format and perhaps without a whole header. It
// returns nil if there is none, or only its beginning.
func first(b []byte) (Batch, error) {
	const smallest = 14 // what follows the length in format 0, the smallest one
	if len(b) < lengthOverhead {
		return nil, nil
	}
	size := Batch(b).Size()
	switch {
	case size < lengthOverhead+smallest:
		return nil, refused{metadata.ErrCorruptMessage, "its length is wrong"}
	case len(b) > atMagic && b[atMagic] > 2:
		return nil, refused{metadata.ErrCorruptMessage, "its message format is unknown"}
	case size > int64(len(b)):
		return nil, nil
	}
	return b[:size:size], nil
}

func checkHeader(b Batch, cfg *Rules) error {
	why, err := "", metadata.ErrInvalidRecord
	switch {
	case len(b) > cfg.MaxMessageBytes:
		return tooLarge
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
	return refused{err, why}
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

// repack returns the batch with its records compressed in another way. Apart from compaction,
// this is the only case in which a batch is encoded anew.
func repack(b Batch, want codec.Type, records []byte) (Batch, error) {
	packed, err := codec.Compress(want, records)
	if err != nil {
		return nil, refused{metadata.ErrUnknownServer, err.Error()}
	}
	fresh := append(append(make(Batch, 0, HeaderSize+len(packed)), b[:HeaderSize]...), packed...)
	fresh.setCodec(want)
	return fresh, nil
}
