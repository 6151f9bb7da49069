package record

import "encoding/binary"

// A Record is one record of a batch, decoded as far as a compaction or a reader of keys and values
// needs it. Its slices point into the batch.
type Record struct {
	Raw            []byte // the whole encoded record, including its length
	afterTimestamp []byte // what comes after its timestamp
	Timestamp      int64  // ms, relative to the batch's base
	Offset         int64  // relative to the batch's base
	Key            []byte // nil: it has none
	Tombstone      bool   // its value is null
}

// takeRecord splits b after its first record. ok is false if b does not begin with one that fits.
// The record's headers are not examined.
func takeRecord(b []byte) (r Record, rest []byte, ok bool) {
	size, n := varint(b, maxVarint64Bytes)
	if n == 0 || size < 1 || size > int64(len(b)-n) {
		return r, nil, false
	}
	end := n + int(size)
	r.Raw, rest = b[:end], b[end:]
	body := b[n+1 : end] // after the attributes, which are unused
	if r.Timestamp, n = varint(body, maxVarint64Bytes); n == 0 {
		return r, nil, false
	}
	r.afterTimestamp = body[n:]
	if r.Offset, n = varint(r.afterTimestamp, maxVarint64Bytes); n == 0 {
		return r, nil, false
	}
	key := r.afterTimestamp[n:]
	size, value, ok := skipField(key, maxVarint64Bytes)
	if !ok {
		return r, nil, false
	}
	if size >= 0 {
		r.Key = key[len(key)-len(value)-int(size) : len(key)-len(value)]
	}
	size, _, ok = skipField(value, maxVarint64Bytes)
	r.Tombstone = size < 0
	return r, rest, ok
}

// AppendRebased appends the record with another timestamp, relative to another base.
func (r *Record) AppendRebased(b []byte, timestamp int64) []byte {
	var scratch [binary.MaxVarintLen64]byte
	n := binary.PutVarint(scratch[:], timestamp)
	b = binary.AppendVarint(b, int64(1+n+len(r.afterTimestamp)))
	b = append(b, 0) // attributes
	b = append(b, scratch[:n]...)
	return append(b, r.afterTimestamp...)
}

// An Iterator goes through the records of a batch:
//
//	for w := b.Iterate(unpacked); w.Next(); {
//		use(w.Record)
//	}
type Iterator struct {
	Record
	At, end int // where the record begins and ends in the decompressed bytes

	rest []byte
	Left int32         // records that are still to come
	max  int64         // largest offset that a record may have
	why  InvalidReason // what is wrong, if Next has ended early
}

// Iterate returns an Iterator positioned before the first record. unpacked is b's decompressed records.
func (b Batch) Iterate(unpacked []byte) Iterator {
	return Iterator{Record: Record{Offset: -1}, rest: unpacked, Left: b.Count(), max: int64(b.LastOffsetDelta())}
}

// Next goes on to the next record. It returns false after the last one, and at one that is wrong.
func (i *Iterator) Next() bool {
	if i.Left == 0 {
		if len(i.rest) > 0 {
			i.why = "bytes follow its last record"
		}
		return false
	}
	before := i.Offset
	var ok bool
	if i.Record, i.rest, ok = takeRecord(i.rest); !ok || i.Offset <= before || i.Offset > i.max {
		i.why = "a record does not fit its batch"
		return false
	}
	i.Left--
	i.At, i.end = i.end, i.end+len(i.Raw)
	return true
}

// Err returns what is wrong with the batch, once Next has returned false.
func (i *Iterator) Err() error {
	if i.why == "" {
		return nil
	}
	return i.why
}

// An InvalidReason says what is wrong with the records of a batch; "" means nothing.
type InvalidReason string

func (r InvalidReason) Error() string { return string(r) }
