package partition

import (
	"encoding/binary"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/brokersim/brokersim/partition/segment"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A snapshot is what a log knew at an offset: its idempotent producers, in the format of Kafka's
// ProducerStateManager, and after that a part that Kafka's readers ignore, under the same
// checksum.
//
//	version int16 = 1 │ CRC-32C uint32 of what follows │ count int32, and for each producer
//	  id int64 │ epoch int16 │ last sequence int32 │ last offset int64 │ offset delta int32 │
//	  timestamp int64 │ coordinator epoch int32 │ first offset of its open transaction int64
//	version int16 = 2 or 3, after the end of Kafka's part │ for each producer, in the same order
//	  count int8, and for each batch that is remembered, oldest first
//	    last sequence int32 │ last offset int64 │ offset delta int32 │ leader's timestamp int64
//	count int32, and for each leader epoch: epoch int32 │ start int64
//	count int32, and for each segment: the outline of its seal
//
// A log that has had a marker writes version 3, which goes on:
//
//	offset after the newest marker int64
//	for each producer: offset of its newest marker int64
//	for each segment: entries of its .txnindex int32 │ their CRC-32C uint32
//	count int32, and for each hold: first offset int64 │ offset of the marker int64
type snapshot struct {
	producers map[int64]*producer

	// The part that only we write. It says that everything below the offset was durable before
	// the snapshot was written, and that a log of these segments has these epochs.
	proof  bool
	epochs epochStarts
	seals  []segment.Seal // oldest segment first
	held   []hold         // see stability
	marked int64          // likewise
}

// seal returns what the snapshot says of the segment that begins at base; the zero Seal if nothing.
func (s *snapshot) seal(base int64) (known segment.Seal, found bool) {
	i, found := slices.BinarySearchFunc(s.seals, base, compareSeal)
	if found {
		known = s.seals[i]
	}
	return known, found
}

// restore returns the producers as they were. They share their memory with s.
func (s *snapshot) restore() producers {
	return producers{byID: s.producers, stability: stability{open: firstOffsets(s.producers), held: s.held, marked: s.marked}}
}

const (
	snapshotVersion = 1 // Kafka's
	proofVersion    = 2 // ours
	markersVersion  = 3 // ours, with what is known of markers
	atSnapshotBody  = 6 // version and checksum
)

// The entries of a snapshot, as package binary encodes them.
type (
	producerEntry struct {
		ID               int64
		Epoch            int16
		Newest           batchEntry // its timestamp is the producer's newest
		CoordinatorEpoch int32
		TransactionStart int64
	}
	batchEntry struct {
		LastSequence int32
		LastOffset   int64 // -1: there is no batch
		OffsetDelta  int32
		Timestamp    int64
	}
)

// encodeSnapshot is deterministic: the same state has the same bytes.
func encodeSnapshot(s snapshot) []byte {
	var producers []producerEntry
	ids := slices.Sorted(maps.Keys(s.producers))
	for _, id := range ids {
		p, newest := s.producers[id], batchEntry{-1, -1, 0, 0}
		if p.n > 0 {
			newest = p.newest().entry()
		}
		newest.Timestamp = p.last
		producers = append(producers, producerEntry{id, p.epoch, newest, p.coordinatorEpoch, p.first})
	}
	b := appendList(make([]byte, atSnapshotBody), producers)
	if s.proof {
		b = s.appendProof(b, ids)
	}
	binary.BigEndian.PutUint16(b, snapshotVersion)
	binary.BigEndian.PutUint32(b[2:], crc32.Checksum(b[atSnapshotBody:], castagnoli))
	return b
}

// appendProof appends the part that only we write. ids are those of the producers, in order.
func (s *snapshot) appendProof(b []byte, ids []int64) []byte {
	version := uint16(proofVersion)
	if s.marked > 0 {
		version = markersVersion
	}
	b = binary.BigEndian.AppendUint16(b, version)
	for _, id := range ids {
		p := s.producers[id]
		b = append(b, byte(min(p.n, remembered)))
		for i := max(0, p.n-remembered); i < p.n; i++ {
			b, _ = binary.Append(b, binary.BigEndian, p.ring[i%remembered].entry())
		}
	}
	outlines := make([]segment.Outline, len(s.seals))
	for i, x := range s.seals {
		outlines[i] = x.Outline
	}
	b = appendList(appendList(b, s.epochs), outlines)
	if version == proofVersion {
		return b
	}
	b = binary.BigEndian.AppendUint64(b, uint64(s.marked))
	for _, id := range ids {
		b = binary.BigEndian.AppendUint64(b, uint64(s.producers[id].marker))
	}
	for _, x := range s.seals {
		b, _ = binary.Append(b, binary.BigEndian, x.Aborted)
	}
	return appendList(b, s.held)
}

func (x *sent) entry() batchEntry {
	return batchEntry{x.last, x.endOffset, int32(x.endOffset - x.baseOffset), x.stamp}
}

// appendList appends the number of the entries, and the entries.
func appendList[E any](b []byte, entries []E) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(entries)))
	b, _ = binary.Append(b, binary.BigEndian, entries) // it only fails if their size is not fixed
	return b
}
