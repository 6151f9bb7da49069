package segment

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"sync/atomic"

	"github.com/brokersim/brokersim/partition/record"
)

// checksumEntrySize is the size of a header checksum entry in its file, in bytes.
const checksumEntrySize = 12

// A HeaderChecksum is a position between two batches of a segment, with a running checksum of
// all batch headers before it. It covers the fields that the batches' own CRCs leave out,
// the base offset and the leader epoch, and it can be verified without reading any records.
type HeaderChecksum struct{ position, sum uint32 }

// headerChecksums is the list of a segment's header checksums: one at its beginning, one for about every
// index.interval.bytes, and one at the end of the covered range. Kafka has no such file. Each entry in the
// file has its own CRC, so it is trusted without a snapshot, and if it differs from the log, the
// log is damaged.
//
// A batch that does not follow from the one before it needs a header checksum after it. That checksum
// is written before the batch is written and, in a log with gaps, synced before the batch is synced.
// Without gaps only the epoch can jump, and the epoch checkpoint confirms that. After the newest
// checksum every batch follows from its predecessor: no offset is skipped and no epoch begins.
type headerChecksums struct {
	entries[HeaderChecksum]

	// For the writer only.
	sum   uint32 // checksum of all headers so far
	next  int64  // offset after the last batch; NoOffset if the next batch needs a checksum in any case
	epoch int32  // leader epoch of the last batch

	covered    bool        // the file exists and covers the segment from its beginning on
	incomplete bool        // the file lacks a checksum that some batch needs; for recovery only
	syncFirst  atomic.Bool // the file has to be synced before the batches are
}

// begin sets the list to that of an empty segment.
func (c *headerChecksums) begin() {
	first := firstChecksum(c.location.Base)
	c.next, c.sum = NoOffset, first.sum
	c.add(first)
}

// firstChecksum returns the header checksum at the beginning of a segment. It is seeded with the base
// offset, so that it differs between the segments of a log.
func firstChecksum(base int64) HeaderChecksum {
	return HeaderChecksum{0, crc32.Checksum(binary.BigEndian.AppendUint64(nil, uint64(base)), castagnoli)}
}

// continuesPrevious reports whether a batch continues the offsets and the epoch of the previous one, so that it
// needs no header checksum after it.
func (c *headerChecksums) continuesPrevious(h record.Batch) bool {
	return c.next != NoOffset && h.BaseOffset() == c.next && h.LeaderEpoch() == c.epoch
}

// track adds the header of a batch appended at position to the sum, and adds an entry every interval bytes.
func (c *headerChecksums) track(h record.Batch, position int64, interval int) {
	if position-c.last.Position() > int64(interval) {
		c.add(HeaderChecksum{uint32(position), c.sum})
	}
	c.sum = addHeader(c.sum, h)
	c.next, c.epoch = h.NextOffset(), h.LeaderEpoch()
}

// addEntry adds an entry at position, which must be the end of the segment, unless there is one.
func (c *headerChecksums) addEntry(position int64) {
	if c.last.Position() < position {
		c.add(HeaderChecksum{uint32(position), c.sum})
	}
}

// cut drops the entries after the new end of the segment, and reports whether there were any. If so,
// it adds an entry at the new end, since a dropped one may have covered batches that remain.
// A flush must follow.
func (c *headerChecksums) cut(end HeaderChecksum) (shorter bool) {
	c.sum, c.next = end.sum, NoOffset
	list := c.load()
	n := countUpTo(list, end.Position(), compareChecksumPosition)
	if n == len(list) {
		return false
	}
	c.keepFirst(n)
	c.addEntry(end.Position())
	return true
}

// floor returns the last entry at or before a position, and the entries after it.
func (c *headerChecksums) floor(position int64) (HeaderChecksum, []HeaderChecksum) {
	list := c.load()
	i := countUpTo(list, position, compareChecksumPosition)
	return list[i-1], list[i:]
}

func (c HeaderChecksum) Position() int64 { return int64(c.position) }

func compareChecksumPosition(m HeaderChecksum, position int64) int {
	return cmp.Compare(m.Position(), position)
}

// addHeader updates a running checksum with a batch header.
func addHeader(sum uint32, h record.Batch) uint32 {
	return crc32.Update(sum, castagnoli, h[:record.HeaderSize])
}

var checksumFormat = format[HeaderChecksum]{
	suffix: ".milestones", size: checksumEntrySize,
	encode: func(b []byte, m HeaderChecksum) []byte {
		at := len(b)
		b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(b, m.position), m.sum)
		return binary.BigEndian.AppendUint32(b, crc32.Checksum(b[at:], castagnoli))
	},
	decode: func(b []byte) HeaderChecksum {
		return HeaderChecksum{binary.BigEndian.Uint32(b), binary.BigEndian.Uint32(b[4:])}
	},
	canFollow: func(before, m HeaderChecksum) bool { return m.position > before.position },
}

// A readableEnd is the position up to which a segment may be read, and the checksum of the headers up to
// there. Both are packed into one word, so that they change atomically.
type readableEnd struct{ packed atomic.Uint64 }

func (e *readableEnd) Store(m HeaderChecksum) { e.packed.Store(uint64(m.position)<<32 | uint64(m.sum)) }

func (e *readableEnd) Load() int64 { return e.end().Position() }

func (e *readableEnd) end() HeaderChecksum {
	p := e.packed.Load()
	return HeaderChecksum{uint32(p >> 32), uint32(p)}
}

// NoOffset represents an offset that is not known.
const NoOffset = -1
