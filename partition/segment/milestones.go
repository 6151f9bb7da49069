package segment

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"sync/atomic"

	"github.com/brokersim/brokersim/partition/record"
)

// milestoneEntrySize is the size of a milestone in its file, in bytes.
const milestoneEntrySize = 12

// A Milestone is a position between two batches of a segment, with the sum of the headers of all
// batches before it. The sum is a checksum that covers what the batches' own checksums leave out,
// the base offset and the leader epoch, and it can be compared without reading any records.
type Milestone struct{ position, sum uint32 }

// milestones are those of a segment: its beginning, one for about every index.interval.bytes, and
// one at the end of what they vouch for. The file is ours and not Kafka's. Each entry in it has a
// checksum of its own, so it is believed without a snapshot, and if it differs from the log, the
// log is at fault.
//
// A batch that does not follow from the one before it needs a milestone after it. That milestone
// is written before the batch is written and, where offsets may be missing, synced before the
// batch is synced. Without gaps only an epoch can be new, and epochs are in their checkpoint.
// After the newest milestone every batch follows: no offset is left out and no epoch begins.
type milestones struct {
	entries[Milestone]

	// For the writer only.
	sum   uint32 // of all headers so far
	next  int64  // offset after the last batch; noOffset if no batch follows from it
	epoch int32  // of the last batch

	vouches bool        // the file is there and vouches for the segment from its beginning on
	owed    bool        // the file does not yet vouch for all that it has to; for recovery only
	ahead   atomic.Bool // the file has to be synced before the batches are
}

// begin sets the list to that of an empty segment.
func (m *milestones) begin() {
	first := firstMilestone(m.in.Base)
	m.next, m.sum = NoOffset, first.sum
	m.add(first)
}

// firstMilestone returns the milestone at the beginning of a segment. It tells the segments of a
// log apart.
func firstMilestone(base int64) Milestone {
	return Milestone{0, crc32.Checksum(binary.BigEndian.AppendUint64(nil, uint64(base)), castagnoli)}
}

// follows reports whether a batch has the offset and the epoch that must come next, so that no
// milestone has to vouch for it.
func (m *milestones) follows(h record.Batch) bool {
	return m.next != NoOffset && h.BaseOffset() == m.next && h.LeaderEpoch() == m.epoch
}

// note takes account of a batch appended at position.
func (m *milestones) note(h record.Batch, position int64, interval int) {
	if position-m.last.Position() > int64(interval) {
		m.add(Milestone{uint32(position), m.sum})
	}
	m.sum = addHeader(m.sum, h)
	m.next, m.epoch = h.NextOffset(), h.LeaderEpoch()
}

// mark adds a milestone at the end of the segment, which is at a position, unless there is one.
func (m *milestones) mark(position int64) {
	if m.last.Position() < position {
		m.add(Milestone{uint32(position), m.sum})
	}
}

// cut forgets the milestones after the new end of the segment, and reports whether there were
// any. If so, the end becomes a milestone, since one of those may have vouched for batches before
// it. A flush must follow.
func (m *milestones) cut(end Milestone) (shorter bool) {
	m.sum, m.next = end.sum, NoOffset
	list := m.load()
	n := countUpTo(list, end.Position(), compareMilestone)
	if n == len(list) {
		return false
	}
	m.keep(n)
	m.mark(end.Position())
	return true
}

// floor returns the last milestone at or before a position, and those after it.
func (m *milestones) floor(position int64) (Milestone, []Milestone) {
	list := m.load()
	i := countUpTo(list, position, compareMilestone)
	return list[i-1], list[i:]
}

func (m Milestone) Position() int64 { return int64(m.position) }

func compareMilestone(m Milestone, position int64) int { return cmp.Compare(m.Position(), position) }

// addHeader adds a header to a sum.
func addHeader(sum uint32, h record.Batch) uint32 {
	return crc32.Update(sum, castagnoli, h[:record.HeaderSize])
}

var milestoneFormat = format[Milestone]{
	suffix: ".milestones", size: milestoneEntrySize,
	encode: func(b []byte, m Milestone) []byte {
		at := len(b)
		b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(b, m.position), m.sum)
		return binary.BigEndian.AppendUint32(b, crc32.Checksum(b[at:], castagnoli))
	},
	decode: func(b []byte) Milestone {
		return Milestone{binary.BigEndian.Uint32(b), binary.BigEndian.Uint32(b[4:])}
	},
	ascends: func(before, m Milestone) bool { return m.position > before.position },
}

// An extent is how far a segment may be read, and the sum of the headers up to there. The two
// change at once.
type extent struct{ packed atomic.Uint64 }

func (e *extent) Store(m Milestone) { e.packed.Store(uint64(m.position)<<32 | uint64(m.sum)) }

func (e *extent) Load() int64 { return e.end().Position() }

func (e *extent) end() Milestone {
	p := e.packed.Load()
	return Milestone{uint32(p >> 32), uint32(p)}
}

// NoOffset stands for an offset that is not known.
const NoOffset = -1
