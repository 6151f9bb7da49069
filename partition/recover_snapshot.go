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
func (r *attempt) finishSnapshots(durableEnd int64) error {
	if x := r.snapshots; r.recoveryPoint == 0 && x.kafkaProducers != nil && x.kafkaOffset <= r.next {
		r.producers.addUnknown(x.kafkaProducers)
	}
	r.snapshots.recoveryPoint.Store(r.recoveryPoint)
	from := r.next + 1
	if durableEnd > r.recoveryPoint {
		from = 0 // a snapshot was wrong, so the older ones are not trusted either
	}
	if n := len(r.snapshots.offsets); n == 0 || r.snapshots.offsets[n-1] < from {
		return nil
	}
	return r.snapshots.removeFrom(from)
}

// compareWithSnapshot compares a segment with the snapshot. It returns the position up to which the
// segment's batches need not be read: 0 if all must be, because the snapshot does not know the
// segment or an index has to be rebuilt. In the second case, known has the header checksum that the
// batches must match.
func (r *attempt) compareWithSnapshot(s segment.Unchecked) (from int64, known []segment.HeaderChecksum, err error) {
	i, found := slices.BinarySearchFunc(r.snapshot.checkpoints, s.Base, compareCheckpoint)
	if !found {
		return 0, nil, nil
	}
	if i > r.checkpointsFound {
		return 0, nil, r.snapshotMismatch(r.snapshot.checkpoints[r.checkpointsFound]) // its segment is missing
	}
	from, err = r.compareWithCheckpoint(s, r.snapshot.checkpoints[i], i+1 == len(r.snapshot.checkpoints))
	if err == nil && from == 0 {
		known = []segment.HeaderChecksum{r.snapshot.checkpoints[i].End()}
	}
	return from, known, err
}

// compareWithCheckpoint compares a segment with its checkpoint. It returns the position up to which the segment
// need not be read, 0 if all of it must be.
func (r *attempt) compareWithCheckpoint(s segment.Unchecked, known segment.Checkpoint, last bool) (from int64, err error) {
	size := s.Size()
	if size < known.Size || size > known.Size && !last {
		return 0, r.snapshotMismatch(known)
	}
	r.checkpointsFound++
	next, same, err := s.Compare(known, &r.stream, r.mayBeAt)
	switch {
	case err != nil, same && next == segment.NoOffset:
		return 0, err
	case !same, last && (next > r.recoveryPoint || next < r.recoveryPoint && !r.gaps):
		return 0, r.snapshotMismatch(known)
	case last:
		next = r.recoveryPoint // after the last batch, offsets may be missing too
	}
	r.next = next
	return known.Size, nil
}

// loadAborted loads a segment's aborted transactions, as far as the snapshot has their checksum. Unlike the
// other indexes, this one cannot be rebuilt from its segment alone, since a transaction may begin in an
// earlier one: if it has changed, the whole log is read.
func (r *attempt) loadAborted(s segment.Unchecked) error {
	known, _ := r.snapshot.checkpointOf(s.Base)
	if _, there := slices.BinarySearch(r.aborted, s.Base); !there && known.Aborted.Entries == 0 {
		return nil
	}
	ok, err := s.LoadAborted(known.Aborted, r.recoveryPoint)
	if err == nil && !ok {
		return errSnapshotMismatch
	}
	return err
}

// snapshotMismatch records the first segment that differs from the snapshot. The next attempt needs this in a
// log with gaps, where missing offsets do not reveal that a segment is shorter than it was, or gone.
func (r *attempt) snapshotMismatch(known segment.Checkpoint) error {
	if r.gaps {
		r.firstMismatch = &known
	}
	return errSnapshotMismatch
}

func compareCheckpoint(x segment.Checkpoint, base int64) int { return cmp.Compare(x.Base, base) }

// mayBeAt reports whether a header is plausible for a batch at an offset below the recovery point.
// room is the number of bytes that are left for the batch.
func (r *attempt) mayBeAt(h record.Batch, room, offset int64) bool {
	if h.FaultIn(room) != "" {
		return false
	}
	fits := offset == segment.NoOffset || h.BaseOffset() == offset || h.BaseOffset() > offset && r.gaps
	return fits && h.BaseOffset() < r.recoveryPoint && r.checkAgainstSnapshot(h) == ""
}
