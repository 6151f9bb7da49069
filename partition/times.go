package partition

import "github.com/brokersim/brokersim/partition/segment"

// TimedOffset is the result of a search for a record by timestamp.
type TimedOffset = segment.TimedOffset

// NoTimedOffset is the result if no record matches.
var NoTimedOffset = segment.NoTimedOffset

// OffsetForTime returns the first record at or above the log start whose timestamp is not below
// ms, or NoTimedOffset if there is none. Timestamps may go up and down along a log; "first" is by
// offset. It fails with a CorruptError if what it has to read is damaged, and with ErrStorage if
// the disk fails.
func (l *Log) OffsetForTime(ms int64) (segment.TimedOffset, error) {
	return l.view.searchConsistently(func() (segment.TimedOffset, error) { return l.view.firstSince(ms) })
}

// OffsetOfMaxTime returns the first of the records with the largest timestamp
// (KIP-734), from the log start up to limit, which is exclusive; NoTimedOffset if
// no record there has a timestamp. Errors as for OffsetForTime.
func (l *Log) OffsetOfMaxTime(limit int64) (segment.TimedOffset, error) {
	return l.view.searchConsistently(func() (segment.TimedOffset, error) {
		newest, err := l.view.newestBelow(limit)
		if newest < 0 || err != nil {
			return segment.NoTimedOffset, err
		}
		return l.view.firstSince(newest)
	})
}
