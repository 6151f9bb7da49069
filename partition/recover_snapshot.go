package partition

import (
	"cmp"
	"math"
	"slices"

	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// begin starts an attempt at the recovery point: the offset of the newest valid extended snapshot that is not
// below the first segment.
func (r *recovery) begin() (*attempt, error) {
	if r.snapshotsRejected {
		return &attempt{recovery: r}, nil
	}
	first := int64(0)
	if len(r.bases) > 0 {
		first = r.bases[0] // an older snapshot is useless, since the batches between it and this segment are gone
	}
	s, at, err := r.snapshots.newest(first, math.MaxInt64)
	s.checkpoints = slices.DeleteFunc(s.checkpoints, func(x segment.Checkpoint) bool { return x.Base < first })
	return &attempt{recovery: r, recoveryPoint: at, snapshot: s, epochs: s.epochs, producers: s.restore()}, err
}

// finishSnapshots removes the snapshots that do not describe the log as it was found, and takes over
// the producers of one that Kafka wrote.
func (att *attempt) finishSnapshots(durableEnd int64) error {
	if x := att.snapshots; att.recoveryPoint == 0 && x.kafkaProducers != nil && x.kafkaOffset <= att.next {
		att.producers.addUnknown(x.kafkaProducers)
	}
	att.snapshots.recoveryPoint.Store(att.recoveryPoint)
	from := att.next + 1
	if durableEnd > att.recoveryPoint {
		from = 0 // a snapshot was wrong, so the older ones are not trusted either
	}
	if n := len(att.snapshots.offsets); n == 0 || att.snapshots.offsets[n-1] < from {
		return nil
	}
	return att.snapshots.removeFrom(from)
}

// compareWithSnapshot compares a segment with the snapshot. It returns the position up to which the
// segment's batches need not be read: 0 if all must be, because the snapshot does not know the
// segment or an index has to be rebuilt. In the second case, known has the header checksum that the
// batches must match.
func (att *attempt) compareWithSnapshot(s segment.Unchecked) (from int64, known []segment.HeaderChecksum, err error) {
	i, found := slices.BinarySearchFunc(att.snapshot.checkpoints, s.Base, compareCheckpoint)
	if !found {
		return 0, nil, nil
	}
	if i > att.checkpointsFound {
		return 0, nil, att.snapshotMismatch(att.snapshot.checkpoints[att.checkpointsFound]) // its segment is missing
	}
	from, err = att.compareWithCheckpoint(s, att.snapshot.checkpoints[i], i+1 == len(att.snapshot.checkpoints))
	if err == nil && from == 0 {
		known = []segment.HeaderChecksum{att.snapshot.checkpoints[i].End()}
	}
	return from, known, err
}

// compareWithCheckpoint compares a segment with its checkpoint. It returns the position up to which the segment
// need not be read, 0 if all of it must be.
func (att *attempt) compareWithCheckpoint(s segment.Unchecked, known segment.Checkpoint, last bool) (from int64, err error) {
	size := s.Size()
	if size < known.Size || size > known.Size && !last {
		return 0, att.snapshotMismatch(known)
	}
	att.checkpointsFound++
	next, same, err := s.Compare(known, &att.stream, att.mayBeAt)
	switch {
	case err != nil, same && next == segment.NoOffset:
		return 0, err
	case !same, last && (next > att.recoveryPoint || next < att.recoveryPoint && !att.gaps):
		return 0, att.snapshotMismatch(known)
	case last:
		next = att.recoveryPoint // after the last batch, offsets may be missing too
	}
	att.next = next
	return known.Size, nil
}

// loadAborted loads a segment's aborted transactions, as far as the snapshot has their checksum. Unlike the
// other indexes, this one cannot be rebuilt from its segment alone, since a transaction may begin in an
// earlier one: if it has changed, the whole log is read.
func (att *attempt) loadAborted(s segment.Unchecked) error {
	known, _ := att.snapshot.checkpointOf(s.Base)
	if _, there := slices.BinarySearch(att.aborted, s.Base); !there && known.Aborted.Entries == 0 {
		return nil
	}
	ok, err := s.LoadAborted(known.Aborted, att.recoveryPoint)
	if err == nil && !ok {
		return errSnapshotMismatch
	}
	return err
}

// snapshotMismatch records the first segment that differs from the snapshot. The next attempt needs this in a
// log with gaps, where missing offsets do not reveal that a segment is shorter than it was, or gone.
func (att *attempt) snapshotMismatch(known segment.Checkpoint) error {
	if att.gaps {
		att.firstMismatch = &known
	}
	return errSnapshotMismatch
}

func compareCheckpoint(x segment.Checkpoint, base int64) int { return cmp.Compare(x.Base, base) }

// mayBeAt reports whether a header is plausible for a batch at an offset below the recovery point.
// room is the number of bytes that are left for the batch.
func (att *attempt) mayBeAt(h record.Batch, room, offset int64) bool {
	if h.FaultIn(room) != "" {
		return false
	}
	fits := offset == segment.NoOffset || h.BaseOffset() == offset || h.BaseOffset() > offset && att.gaps
	return fits && h.BaseOffset() < att.recoveryPoint && att.checkAgainstSnapshot(h) == ""
}
