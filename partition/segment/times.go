package segment

import (
	"cmp"

	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/partition/record"
)

// newestBefore returns the largest timestamp of the batches that end below offset, and where the
// first batch that has it ends.
func (s *Segment) newestBefore(offset int64) (timeEntry, error) {
	newest := s.times.lastEntryBelow(offset - s.Base)
	sc := s.Scan(s.index.floor(int64(newest.offset)), nil)
	for b := range sc.Headers() {
		if b.LastOffset() >= offset {
			break
		}
		if b.NewestTimestamp() > newest.timestamp {
			newest = timeEntry{b.NewestTimestamp(), int32(b.LastOffset() - s.Base)}
		}
	}
	return newest, sc.CheckSeen()
}

// NewestWithin returns the largest timestamp of the segment's batches from start
// to limit.
func (s *Segment) NewestWithin(start, limit int64) (int64, error) {
	if s.Base >= start {
		newest, err := s.newestBefore(limit)
		return newest.timestamp, err
	}
	newest := int64(record.NoTimestamp)
	sc := s.ScanFrom(start, nil, false)
	for b := range sc.Headers() {
		if b.LastOffset() >= limit {
			break
		}
		in := b.NewestTimestamp()
		if b.BaseOffset() < start {
			var err error
			if in, err = s.newestRecordSince(sc.Pos, b.Size(), start); err != nil {
				return newest, err
			}
		}
		newest = max(newest, in)
	}
	return newest, sc.CheckSeen()
}

// newestRecordSince returns the largest timestamp of the records from start on in the batch at a
// position. The log start lies within that batch.
func (s *Segment) newestRecordSince(at, size, start int64) (int64, error) {
	newest := int64(record.NoTimestamp)
	err := s.records(at, size, new(codec.Decoder), func(r TimedOffset) bool {
		if r.Offset >= start {
			newest = max(newest, r.Timestamp)
		}
		return true
	})
	return newest, err
}

// FirstSince looks in one segment for the first record from start to end that is
// not older than ms.
func (s *Segment) FirstSince(ms, start, end int64) (TimedOffset, error) {
	sc := s.ScanFrom(max(start, s.Base+s.times.floor(ms)), nil, false)
	var unpack codec.Decoder
	for b := range sc.Headers() {
		if b.BaseOffset() >= end {
			break
		}
		if b.MaxTimestamp() >= ms {
			if found, err := s.recordSince(sc.Pos, b.Size(), ms, start, &unpack); err != nil || found.Offset >= 0 {
				return found, cmp.Or(err, sc.CheckSeen())
			}
		}
	}
	return NoTimedOffset, sc.CheckSeen()
}

// recordSince looks in the batch at a position for the first record at or above
// start that is not older than ms.
func (s *Segment) recordSince(at, size, ms, start int64, unpack *codec.Decoder) (TimedOffset, error) {
	found := NoTimedOffset
	err := s.records(at, size, unpack, func(r TimedOffset) bool {
		if r.Timestamp < ms || r.Offset < start {
			return true
		}
		found = r
		return false
	})
	return found, err
}

// records yields the records of the batch at a position.
func (s *Segment) records(at, size int64, unpack *codec.Decoder, yield func(TimedOffset) bool) error {
	buf, err := s.Read(nil, at, size)
	if err != nil {
		return err
	}
	b := record.Batch(buf)
	if b.Checksum() != b.CRC() {
		return s.Corrupt(at, "its checksum is wrong")
	}
	err = b.Times(unpack, func(offset, timestamp int64) bool {
		return yield(TimedOffset{offset, timestamp, b.LeaderEpoch()})
	})
	return s.WithPosition(err, at)
}

// A TimedOffset is the result of a search for a record by timestamp.
type TimedOffset struct {
	Offset      int64
	Timestamp   int64 // ms
	LeaderEpoch int32
}

// NoTimedOffset is the result if no record matches.
var NoTimedOffset = TimedOffset{-1, -1, -1}

// Newest returns the largest timestamp in the segment, record.NoTimestamp if there is none.
func (s *Segment) Newest() int64 { return s.times.newest.Load() }
