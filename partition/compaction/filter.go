package compaction

import (
	"math"

	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/partition/record"
)

// A filter decides which records a compaction keeps. It processes the batches in offset order.
//
// A record stays if it is above the range of the key map, or if it has a key and is the last record with
// that key. A tombstone, a record whose value is null, stays only until the delete horizon of its
// batch. The first compaction that leaves no older value below the tombstone sets this horizon to
// delete.retention.ms from now, and a later one drops the tombstone (KIP-534). Until then,
// a consumer that reads the log from its start sees the deletion.
//
// A batch that has no records left is dropped, with three exceptions, which stay as a header: the
// last batch of a producer, so that its sequence goes on; the first one of a leader epoch, so
// that every replica knows where the epoch began; and the last one of a segment, which tells
// followers and recovery how far the segment goes.
//
// The records of a committed transaction are like any others. Those of an aborted one are dropped, and
// make nothing obsolete. A marker stays as long as any batch of its transaction does, even as a bare header.
// After that it expires like a tombstone, so that a consumer that has read such a batch still learns how the
// transaction ended. A marker that falls under one of the three exceptions is kept whole.
type filter struct {
	keys    *keyMap
	mapped  int64          // keys below this offset are in the map, unless compacted before
	now     int64          // ms
	horizon int64          // what a delete horizon is set to, in ms
	keep    map[int64]bool // last offsets of the batches that producers need
	epoch   int32          // leader epoch of the previous batch; -1 if there is none

	transactions transactions
	keepMarkers  bool

	decoder    codec.Decoder
	records    []byte // the decompressed records of the batch being built
	rebased    []byte // the same records, with timestamps relative to a new base
	read, kept int64  // how many records were read and kept so far
}

// decompress returns the records of a batch, valid until the next call.
func (f *filter) decompress(b record.Batch) ([]byte, error) {
	records, err := f.decoder.Decompress(b.Codec(), b.Records())
	if err != nil {
		return nil, record.InvalidReason("its records cannot be decompressed: " + err.Error())
	}
	return records, nil
}

// mapBatch puts the keys of a batch's records at or above from into the map. It
// returns end, or the offset of the record for which there was no room.
func (f *filter) mapBatch(b record.Batch, from, end int64) (mapped int64, err error) {
	if b.Control() || f.transactions.aborted(b) {
		return end, nil
	}
	unpacked, err := f.decompress(b)
	if err != nil {
		return 0, err
	}
	w := b.Iterate(unpacked)
	for w.Next() {
		if offset := b.BaseOffset() + w.Offset; w.Key != nil && offset >= from && !f.keys.put(w.Key, offset) {
			return offset, nil
		}
	}
	return end, w.Err()
}

// clean appends to out what remains of b. last is true if b is the last batch of its segment.
func (f *filter) clean(out []byte, b record.Batch, last bool) ([]byte, error) {
	mustKeep := last || b.LeaderEpoch() > f.epoch || b.ProducerID() >= 0 && f.keep[b.LastOffset()]
	f.epoch = max(f.epoch, b.LeaderEpoch())
	f.read += int64(b.Count())
	filled := len(out)
	out, err := f.appendRemaining(out, b, mustKeep)
	f.transactions.observe(b, len(out) > filled)
	return out, err
}

// appendRemaining appends to out what remains of b. If mustKeep is true, that is at least the header.
func (f *filter) appendRemaining(out []byte, b record.Batch, mustKeep bool) ([]byte, error) {
	if b.BaseOffset() >= f.mapped || b.Control() && (mustKeep || f.keepMarkers || !f.transactions.markerObsolete(b)) {
		f.kept += int64(b.Count())
		return append(out, b...), nil
	}
	s, err := f.retain(b)
	if err != nil {
		return out, err
	}
	f.kept += int64(s.count)
	switch {
	case s.count == 0 && !mustKeep:
		return out, nil
	case s.count == b.Count() && !s.horizon:
		return append(out, b...), nil
	case s.count == 0:
		return b.AppendEmpty(out), nil
	}
	return f.appendRetained(out, b, s)
}

// retained is what remains of a batch.
type retained struct {
	records []byte // decompressed, with their original timestamps
	count   int32
	newest  int64 // largest timestamp, from the batch's base
	horizon bool  // the delete horizon is to be set
}

// retain finds the records of b that stay. It copies them only if at least one record is dropped.
func (f *filter) retain(b record.Batch) (s retained, err error) {
	if f.transactions.aborted(b) {
		return s, nil
	}
	if s.records, err = f.decompress(b); err != nil {
		return s, err
	}
	s.newest = math.MinInt64
	expires := b.NextOffset() <= f.mapped && !b.HasHorizon()
	w := b.Iterate(s.records)
	whole := true // true while no record has been dropped
	for w.Next() {
		if !f.keepsRecord(b, &w.Record) {
			if whole {
				whole, f.records = false, append(f.records[:0], s.records[:w.At]...)
			}
			continue
		}
		s.count++
		s.newest = max(s.newest, w.Timestamp)
		s.horizon = s.horizon || expires && (w.Tombstone || b.Control())
		if !whole {
			f.records = append(f.records, w.Raw...)
		}
	}
	if !whole {
		s.records = f.records
	}
	return s, w.Err()
}

// keepsRecord reports whether a record stays.
func (f *filter) keepsRecord(b record.Batch, r *record.Record) bool {
	offset := b.BaseOffset() + r.Offset
	switch {
	case offset >= f.mapped:
		return true
	case b.Control():
		return !b.HasHorizon() || f.now < b.BaseTimestamp()
	case r.Key == nil:
		return false // the record was written before the topic became a compacted one
	case f.keys.last(r.Key) > offset:
		return false
	case r.Tombstone && b.HasHorizon():
		return f.now < b.BaseTimestamp()
	}
	return true
}

// appendRetained appends a batch with what remains of b, compressed as b was.
func (f *filter) appendRetained(out []byte, b record.Batch, s retained) ([]byte, error) {
	base := b.BaseTimestamp()
	newest := record.AddMillis(base, s.newest)
	if s.horizon {
		f.rebase(b, s, base-f.horizon)
		base, s.records = f.horizon, f.rebased
	}
	if b.LogAppendTime() {
		newest = b.MaxTimestamp()
	}
	packed := s.records
	if b.Codec() != codec.None {
		var err error
		if packed, err = codec.Compress(b.Codec(), s.records); err != nil {
			return out, record.InvalidReason("its remaining records cannot be compressed: " + err.Error())
		}
	}
	at := len(out)
	out = append(append(out, b[:record.HeaderSize]...), packed...)
	record.Batch(out[at:]).SetRetained(s.count, base, newest, s.horizon)
	return out, nil
}

// rebase re-encodes the records into f.rebased, and adds shift to each timestamp delta.
func (f *filter) rebase(b record.Batch, s retained, shift int64) {
	f.rebased = f.rebased[:0]
	w := b.Iterate(s.records)
	w.Left = s.count
	for w.Next() {
		f.rebased = w.AppendRebased(f.rebased, w.Timestamp+shift)
	}
}
