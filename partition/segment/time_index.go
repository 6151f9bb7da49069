package segment

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"sync/atomic"

	"github.com/brokersim/brokersim/partition/record"
)

// timeEntrySize is the size of an entry in the file, in bytes.
const timeEntrySize = 12

// A timeEntry says that the batch that ends at offset has a record with this timestamp, and that
// no record up to the end of that batch is newer. The offset is relative to the segment's base.
type timeEntry struct {
	timestamp int64 // ms
	offset    int32
}

// A timeIndex finds the first record of a segment at or after a timestamp. Whenever the offset index gets an entry,
// the time index gets one too, provided that the largest timestamp has grown. It gets one more when the segment is
// rolled or the log is closed. Both its timestamps and its offsets only grow.
type timeIndex struct {
	entries[timeEntry]

	newest   atomic.Int64 // the largest timestamp in the segment, record.NoTimestamp if there is none
	newestAt int64        // last offset of the first batch with that timestamp, relative to the base; for the writer only
}

// track updates the newest timestamp for a batch that ends at offset.
func (x *timeIndex) track(offset, timestamp int64) {
	if timestamp > x.newest.Load() {
		x.newest.Store(timestamp)
		x.newestAt = offset
	}
}

// addEntry adds an entry for the newest timestamp so far, unless the last entry is as new.
func (x *timeIndex) addEntry() {
	newest, list := x.newest.Load(), x.load()
	if newest < 0 || x.newestAt > math.MaxInt32 || len(list) > 0 && newest <= list[len(list)-1].timestamp {
		return
	}
	x.add(timeEntry{newest, int32(x.newestAt)})
}

// floor returns an offset, relative to the segment's base: no record before the batch that ends
// there is as new as timestamp.
func (x *timeIndex) floor(timestamp int64) (offset int64) {
	list := x.load()
	if i := countUpTo(list, timestamp, func(e timeEntry, t int64) int { return cmp.Compare(e.timestamp, t) }); i > 0 {
		return int64(list[i-1].offset)
	}
	return 0
}

// lastEntryBelow returns the last entry whose batch ends below offset, or one without a timestamp if
// there is none.
func (x *timeIndex) lastEntryBelow(offset int64) timeEntry {
	list := x.load()
	i := x.countBefore(offset)
	if i == 0 {
		return timeEntry{record.NoTimestamp, 0}
	}
	return list[i-1]
}

func (x *timeIndex) countBefore(offset int64) int {
	i, _ := slices.BinarySearchFunc(x.load(), offset, func(e timeEntry, o int64) int { return cmp.Compare(int64(e.offset), o) })
	return i
}

// truncate forgets the batches that end at or above offset; newest is the newest timestamp of the
// others. A flush must follow.
func (x *timeIndex) truncate(offset int64, newest timeEntry) {
	x.keepFirst(x.countBefore(offset))
	x.newest.Store(newest.timestamp)
	x.newestAt = int64(newest.offset)
}

var timeFormat = format[timeEntry]{
	suffix: ".timeindex", size: timeEntrySize,
	encode: func(b []byte, e timeEntry) []byte {
		b = binary.BigEndian.AppendUint64(b, uint64(e.timestamp))
		return binary.BigEndian.AppendUint32(b, uint32(e.offset))
	},
	decode: func(b []byte) timeEntry {
		return timeEntry{int64(binary.BigEndian.Uint64(b)), int32(binary.BigEndian.Uint32(b[8:]))}
	},
	before:    timeEntry{record.NoTimestamp, -1},
	canFollow: func(before, e timeEntry) bool { return e.timestamp > before.timestamp && e.offset > before.offset },
}
