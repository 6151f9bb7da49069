package compaction

import (
	"math"

	"github.com/brokersim/brokersim/internal/codec"
	"github.com/brokersim/brokersim/partition/record"
)

// A filter decides what a compaction leaves of a log, batch by batch, from the first on.
//
// A record stays if it lies above what is mapped, or if it has a key and is the last record with
// that key. A tombstone, a record whose value is null, stays only until the delete horizon of its
// batch. The first compaction that leaves no older value below the tombstone sets this horizon to
// delete.retention.ms from now, and a later one drops the tombstone (KIP-534). Until then,
// whoever reads the log from its start learns of the deletion.
//
// A batch that has no records left is dropped, with three exceptions, which stay as a header: the
// last batch of a producer, so that its sequence goes on; the first one of a leader epoch, so
// that every replica knows where the epoch began; and the last one of a segment, which tells
// followers and recovery how far the segment goes.
//
// The records of a committed transaction are like any others. Those of an aborted one are dropped, and
// make nothing obsolete. A marker stays while a batch of its transaction does, if only as a header.
// After that it goes like a tombstone, so that whoever has read such a batch still learns how the
// transaction ended. Where a header would stay of it, all of it does.
type filter struct {
	keys    *keyMap
	mapped  int64          // keys below this offset are in the map, unless compacted before
	now     int64          // ms
	horizon int64          // what a delete horizon is set to, in ms
	stay    map[int64]bool // last offsets of the batches that producers need
	epoch   int32          // of the batch before; -1: none

	transactions transactions
	keepMarkers  bool

	unpack     codec.Decoder
	records    []byte // of the batch in the making, unpacked
	rebased    []byte // the same with other timestamps
	read, kept int64  // records so far
}

// unpacked returns the records of a batch, valid until the next call.
func (f *filter) unpacked(b record.Batch) ([]byte, error) {
	records, err := f.unpack.Decompress(b.Codec(), b.Records())
	if err != nil {
		return nil, record.Fault("its records cannot be unpacked: " + err.Error())
	}
	return records, nil
}

// mapBatch puts the keys of a batch's records at or above from into the map. It
// returns end, or the offset of the record for which there was no room.
func (f *filter) mapBatch(b record.Batch, from, end int64) (mapped int64, err error) {
	if b.Control() || f.transactions.aborted(b) {
		return end, nil
	}
	unpacked, err := f.unpacked(b)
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

// clean appends to out what remains of b. last says that it is its segment's last.
func (f *filter) clean(out []byte, b record.Batch, last bool) ([]byte, error) {
	must := last || b.LeaderEpoch() > f.epoch || b.ProducerID() >= 0 && f.stay[b.LastOffset()]
	f.epoch = max(f.epoch, b.LeaderEpoch())
	f.read += int64(b.Count())
	filled := len(out)
	out, err := f.remains(out, b, must)
	f.transactions.pass(b, len(out) > filled)
	return out, err
}

// remains appends to out what remains of b: at least its header if it must stay.
func (f *filter) remains(out []byte, b record.Batch, must bool) ([]byte, error) {
	if b.BaseOffset() >= f.mapped || b.Control() && (must || f.keepMarkers || !f.transactions.spent(b)) {
		f.kept += int64(b.Count())
		return append(out, b...), nil
	}
	s, err := f.retain(b)
	if err != nil {
		return out, err
	}
	f.kept += int64(s.count)
	switch {
	case s.count == 0 && !must:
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
	records []byte // unpacked, as they were
	count   int32
	newest  int64 // largest timestamp, from the batch's base
	horizon bool  // the delete horizon is to be set
}

// retain finds the records that stay. They are copied only if one does not.
func (f *filter) retain(b record.Batch) (s retained, err error) {
	if f.transactions.aborted(b) {
		return s, nil
	}
	if s.records, err = f.unpacked(b); err != nil {
		return s, err
	}
	s.newest = math.MinInt64
	expires := b.NextOffset() <= f.mapped && !b.HasHorizon()
	w := b.Iterate(s.records)
	whole := true // so far
	for w.Next() {
		if !f.stays(b, &w.Record) {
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

// stays reports whether a record stays.
func (f *filter) stays(b record.Batch, r *record.Record) bool {
	offset := b.BaseOffset() + r.Offset
	switch {
	case offset >= f.mapped:
		return true
	case b.Control():
		return !b.HasHorizon() || f.now < b.BaseTimestamp()
	case r.Key == nil:
		return false // from before the topic was compacted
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
			return out, record.Fault("what remains of its records cannot be packed: " + err.Error())
		}
	}
	at := len(out)
	out = append(append(out, b[:record.HeaderSize]...), packed...)
	record.Batch(out[at:]).SetRetained(s.count, base, newest, s.horizon)
	return out, nil
}

// rebase encodes the records anew, with timestamps that are larger by shift.
func (f *filter) rebase(b record.Batch, s retained, shift int64) {
	f.rebased = f.rebased[:0]
	w := b.Iterate(s.records)
	w.Left = s.count
	for w.Next() {
		f.rebased = w.AppendRebased(f.rebased, w.Timestamp+shift)
	}
}
