package record

import (
	"math"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// requirements are the conditions that a topic sets for each record that clients send.
type requirements struct {
	keys           bool  // each record must have a key
	oldest, newest int64 // the range of allowed timestamps; a record without a timestamp is accepted
	forbidden      bool  // the client has set LogAppendTime where it may not: no record is accepted
}

// requirementsOf returns the requirements for a batch. As in Kafka, a client may set LogAppendTime if
// the topic has CreateTime, which happens when a batch is copied from another topic. Then the time of
// that append must be acceptable, and the log keeps the records' own times.
func requirementsOf(b Batch, cfg *Rules, now time.Time) requirements {
	t := requirements{keys: cfg.Compacted, oldest: math.MinInt64, newest: math.MaxInt64,
		forbidden: b.LogAppendTime() && (cfg.LogAppendTime || b.MaxTimestamp() == NoTimestamp)}
	if cfg.LogAppendTime {
		return t
	}
	if cfg.TimestampBeforeMax != NoLimit {
		t.oldest = AddMillis(now.UnixMilli(), -cfg.TimestampBeforeMax.Milliseconds())
	}
	if cfg.TimestampAfterMax != NoLimit {
		t.newest = AddMillis(now.UnixMilli(), cfg.TimestampAfterMax.Milliseconds())
	}
	return t
}

// metByAll reports whether the summary alone shows that every record of a batch is acceptable. If it
// does not, check examines each record.
func (rs requirements) metByAll(w recordSummary, header Batch) bool {
	oldest, newest := w.oldest, w.newest
	if header.LogAppendTime() {
		oldest, newest = header.MaxTimestamp(), header.MaxTimestamp()
	}
	return !rs.forbidden && !(rs.keys && w.keyless) && oldest >= rs.oldest && newest <= rs.newest
}

// maxBadRecords limits how many records an error lists, since a small batch can decompress to many.
const maxBadRecords = 10_000

// check returns an error that names every record that is not accepted, nil if there is none. The
// records must have passed checkRecords. As in Kafka, a bad timestamp decides which error
// the client gets.
func (rs requirements) check(records []byte, header Batch) error {
	e := &Error{Err: metadata.ErrInvalidRecord}
	for i := range header.Count() {
		size, n := varint(records, maxVarint32Bytes)
		r, _ := parse(records[n:n+int(size)], int64(i))
		records = records[n+int(size):]
		timestamp := AddMillis(header.BaseTimestamp(), r.timestampDelta)
		if header.LogAppendTime() {
			timestamp = header.MaxTimestamp()
		}
		why, badTimestamp := rs.checkRecord(r.keyless, timestamp)
		if why == "" {
			continue
		}
		if badTimestamp {
			e.Err = metadata.ErrInvalidTimestamp
		}
		if e.Records = append(e.Records, BadRecord{i, why}); len(e.Records) == maxBadRecords {
			break
		}
	}
	if len(e.Records) == 0 {
		return nil
	}
	return e
}

// checkRecord returns why a record is rejected, and whether its timestamp is the reason. why is "" if the
// record is accepted.
func (rs requirements) checkRecord(keyless bool, timestamp int64) (why string, badTimestamp bool) {
	switch {
	case rs.keys && keyless:
		return "it has no key, and the topic is compacted", false
	case rs.forbidden:
		return "clients may not set LogAppendTime", true
	case timestamp == NoTimestamp:
		return "", false
	case timestamp < rs.oldest:
		return "its timestamp is older than message.timestamp.before.max.ms", true
	case timestamp > rs.newest:
		return "its timestamp is further ahead than message.timestamp.after.max.ms", true
	}
	return "", false
}
