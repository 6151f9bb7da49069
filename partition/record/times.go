package record

import "github.com/brokersim/brokersim/internal/kafka/codec"

// Times yields the offset and the timestamp of each record. It fails with an InvalidReason.
func (b Batch) Times(decoder *codec.Decoder, yield func(offset, timestamp int64) bool) error {
	records, err := decoder.Decompress(b.Codec(), b.Records())
	if err != nil {
		return InvalidReason("its records cannot be decompressed: " + err.Error())
	}
	w := b.Iterate(records)
	for w.Next() {
		if !yield(b.BaseOffset()+w.Offset, b.timestampOf(&w.Record)) {
			return nil
		}
	}
	return w.Err()
}

// timestampOf returns the timestamp of one of the batch's records, in ms since 1970.
func (b Batch) timestampOf(r *Record) int64 {
	if b.LogAppendTime() {
		return b.MaxTimestamp()
	}
	return AddMillis(b.BaseTimestamp(), r.Timestamp)
}
