package partition

import (
	"encoding/binary"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/brokersim/brokersim/partition/segment"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A snapshot is the state of a log at an offset. It has the idempotent producers, in the format of Kafka's
// ProducerStateManager, followed by an extension that Kafka ignores. One checksum covers both
// parts.
//
//	version int16 = 1 │ CRC-32C uint32 of what follows │ count int32, and for each producer
//	  id int64 │ epoch int16 │ last sequence int32 │ last offset int64 │ offset delta int32 │
//	  timestamp int64 │ coordinator epoch int32 │ first offset of its open transaction int64
//	version int16 = 2 or 3, after the end of Kafka's part │ for each producer, in the same order
//	  count int8, and for each recent batch, oldest first
//	    last sequence int32 │ last offset int64 │ offset delta int32 │ leader's timestamp int64
//	count int32, and for each leader epoch: epoch int32 │ start int64
//	count int32, and for each segment: its segment.BasicCheckpoint
//
// A log that has had a marker writes version 3, which continues with:
//
//	offset after the newest marker int64
//	for each producer: offset of its newest marker int64
//	for each segment: entries of its .txnindex int32 │ their CRC-32C uint32
//	count int32, and for each unreplicatedTxn: first offset int64 │ offset of the marker int64
type snapshot struct {
	producers map[int64]*producer

	// The extension, which only this package writes. It guarantees that everything below the offset was
	// durable before the snapshot was written, and that a log of these segments has these epochs.
	extended     bool
	epochs       epochStarts
	checkpoints  []segment.Checkpoint // oldest segment first
	unreplicated []unreplicatedTxn    // see stableOffsetTracker
	markersEnd   int64                // see stableOffsetTracker
}

// checkpointOf returns what the snapshot says of the segment that begins at base; the zero Checkpoint if nothing.
func (s *snapshot) checkpointOf(base int64) (known segment.Checkpoint, found bool) {
	i, found := slices.BinarySearchFunc(s.checkpoints, base, compareCheckpoint)
	if found {
		known = s.checkpoints[i]
	}
	return known, found
}

// restore returns the producer state in the snapshot. The result shares memory with s.
func (s *snapshot) restore() producers {
	return producers{byID: s.producers, stable: stableOffsetTracker{open: firstOffsets(s.producers), unreplicated: s.unreplicated, markersEnd: s.markersEnd}}
}

const (
	snapshotVersion  = 1 // Kafka's
	extensionVersion = 2 // this package's extension
	markersVersion   = 3 // the extension with the state of transaction markers
	atSnapshotBody   = 6 // position of the body, after the version and the checksum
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
	if s.extended {
		b = s.appendExtension(b, ids)
	}
	binary.BigEndian.PutUint16(b, snapshotVersion)
	binary.BigEndian.PutUint32(b[2:], crc32.Checksum(b[atSnapshotBody:], castagnoli))
	return b
}

// appendExtension appends the part that Kafka does not write. ids are the producer ids, in order.
func (s *snapshot) appendExtension(b []byte, ids []int64) []byte {
	version := uint16(extensionVersion)
	if s.markersEnd > 0 {
		version = markersVersion
	}
	b = binary.BigEndian.AppendUint16(b, version)
	for _, id := range ids {
		p := s.producers[id]
		b = append(b, byte(min(p.n, batchesPerProducer)))
		for i := max(0, p.n-batchesPerProducer); i < p.n; i++ {
			b, _ = binary.Append(b, binary.BigEndian, p.batches[i%batchesPerProducer].entry())
		}
	}
	basic := make([]segment.BasicCheckpoint, len(s.checkpoints))
	for i, x := range s.checkpoints {
		basic[i] = x.Outline
	}
	b = appendList(appendList(b, s.epochs), basic)
	if version == extensionVersion {
		return b
	}
	b = binary.BigEndian.AppendUint64(b, uint64(s.markersEnd))
	for _, id := range ids {
		b = binary.BigEndian.AppendUint64(b, uint64(s.producers[id].marker))
	}
	for _, x := range s.checkpoints {
		b, _ = binary.Append(b, binary.BigEndian, x.Aborted)
	}
	return appendList(b, s.unreplicated)
}

func (m *batchMetadata) entry() batchEntry {
	return batchEntry{m.last, m.endOffset, int32(m.endOffset - m.baseOffset), m.appendTime}
}

// appendList appends the number of the entries, and the entries.
func appendList[E any](b []byte, entries []E) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(entries)))
	b, _ = binary.Append(b, binary.BigEndian, entries) // Append fails only for types without a fixed size
	return b
}
