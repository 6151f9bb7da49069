package segment

import (
	"math"
	"time"

	"github.com/brokersim/brokersim/partition/record"
)

// ageInfo is what the writer knows of a segment's age apart from its newest timestamp. Readers do not
// use it.
type ageInfo struct {
	first     int64     // timestamp of the first batch; negative if it has none
	firstSeen time.Time // when the segment was first seen to have records
	lastGrown time.Time // when the segment was last seen to have grown
	size      int64     // the size at lastGrown
}

// Observe records that the segment has this size at the time now. It dates segments that have no timestamps.
func (s *Segment) Observe(now time.Time, size int64) {
	if size == 0 || now.IsZero() || size == s.age.size {
		return
	}
	if s.age.firstSeen.IsZero() {
		s.age.firstSeen = now
	}
	s.age.lastGrown, s.age.size = now, size
}

// dueForRoll reports whether a segment must be rolled because of its age. The age is the difference between
// timestamp, that of a new batch, and the first batch's timestamp. If the first batch has none, the age is
// measured with the clock. now is zero if the time is not known.
func (s *Segment) dueForRoll(timestamp int64, now time.Time, limits *Limits) bool {
	if s.age.first >= 0 {
		return timestamp-s.age.first > limits.Age.Milliseconds()
	}
	return !now.IsZero() && !s.age.firstSeen.IsZero() && now.Sub(s.age.firstSeen) > limits.Age
}

// Expired reports whether all records of a segment are older than retention.ms.
func (s *Segment) Expired(now time.Time, keep time.Duration) bool {
	return keep >= 0 && s.sinceNewest(now) > keep.Milliseconds()
}

// sinceNewest returns how old the newest record is, in ms.
func (s *Segment) sinceNewest(now time.Time) int64 {
	if newest := s.times.newest.Load(); newest >= 0 {
		return record.AddMillis(now.UnixMilli(), -newest)
	}
	return now.Sub(s.age.lastGrown).Milliseconds()
}

// HasYounger reports whether a sealed segment has a record that is younger than lag.
func (s *Segment) HasYounger(now time.Time, lag time.Duration) bool {
	s.Observe(now, s.Size())
	return lag > 0 && s.sinceNewest(now) < lag.Milliseconds()
}

// Age returns the age of a sealed segment's first batch; 0 if it has no timestamp.
func (s *Segment) Age(now time.Time) time.Duration {
	if s.age.first <= 0 {
		return 0
	}
	return now.Sub(time.UnixMilli(s.age.first))
}

// OverdueByClock reports whether a segment whose first batch has no timestamp is older than segment.ms.
func (s *Segment) OverdueByClock(now time.Time, limits *Limits) bool {
	return s.Size() > 0 && s.age.first < 0 && s.dueForRoll(record.NoTimestamp, now, limits)
}

// InheritAge takes over the age of the segments that s was made from.
func (s *Segment) InheritAge(group []*Segment) {
	newest := group[len(group)-1].age
	s.age.firstSeen, s.age.lastGrown, s.age.size = group[0].age.firstSeen, newest.lastGrown, s.Size()
}

// Limits say when a segment is full. They are configs of its topic.
type Limits struct {
	Bytes      int           // segment.bytes
	IndexBytes int           // segment.index.bytes
	Age        time.Duration // segment.ms
}

// Fits reports whether b may be appended after the bytes that are written and the pending ones
// that are about to be, given the segment's age. If not, a new segment begins with b. An empty
// segment accepts a batch of any size.
func (s *Segment) Fits(b record.Batch, written, pending int64, limits *Limits, now time.Time) bool {
	if b.LastOffset()-s.Base > math.MaxInt32 {
		return false // its offset would not fit the index
	}
	size := written + pending
	if size == 0 {
		return true
	}
	if written > 0 && s.dueForRoll(b.MaxTimestamp(), now, limits) {
		return false
	}
	return size+b.Size() <= int64(limits.Bytes) && s.index.n.Load()*indexEntrySize < int64(limits.IndexBytes)
}
