package partition

import (
	"cmp"
	"math"
	"slices"

	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// begin begins an attempt at the recovery point: the offset of the newest snapshot that proves something
// about the log of these segments.
func (r *recovery) begin() (*attempt, error) {
	if r.unproved {
		return &attempt{recovery: r}, nil
	}
	first := int64(0)
	if len(r.bases) > 0 {
		first = r.bases[0] // what lay between an older snapshot and the first segment is not known
	}
	s, at, err := r.snapshots.newest(first, math.MaxInt64)
	s.seals = slices.DeleteFunc(s.seals, func(x segment.Seal) bool { return x.Base < first })
	return &attempt{recovery: r, point: at, proof: s, epochs: s.epochs, producers: s.restore()}, err
}

// finishSnapshots removes the snapshots that do not describe the log as it was found, and takes over
// the producers of one that Kafka wrote.
func (r *attempt) finishSnapshots(claimed int64) error {
	if x := r.snapshots; r.point == 0 && x.kafka != nil && x.kafkaAt <= r.next {
		r.producers.adopt(x.kafka)
	}
	r.snapshots.recoveryPoint.Store(r.point)
	from := r.next + 1
	if claimed > r.point {
		from = 0 // a snapshot was wrong, so the older ones are not believed either
	}
	if n := len(r.snapshots.offsets); n == 0 || r.snapshots.offsets[n-1] < from {
		return nil
	}
	return r.snapshots.removeFrom(from)
}

// compareWithSnapshot compares a segment with the snapshot. It returns the position up to which the
// segment's batches need not be read: 0 if all must be, because the snapshot does not know the
// segment or an index has to be rebuilt. In the second case, known is the milestone that the
// batches must add up to.
func (r *attempt) compareWithSnapshot(s segment.Found) (from int64, known []segment.Milestone, err error) {
	i, found := slices.BinarySearchFunc(r.proof.seals, s.Base, compareSeal)
	if !found {
		return 0, nil, nil
	}
	if i > r.sealed {
		return 0, nil, r.disproved(r.proof.seals[r.sealed]) // its segment is missing
	}
	from, err = r.compareWithSeal(s, r.proof.seals[i], i+1 == len(r.proof.seals))
	if err == nil && from == 0 {
		known = []segment.Milestone{r.proof.seals[i].End()}
	}
	return from, known, err
}

// compareWithSeal compares a segment with its seal. It returns the position up to which the segment
// need not be read, 0 if all of it must be.
func (r *attempt) compareWithSeal(s segment.Found, known segment.Seal, last bool) (from int64, err error) {
	size := s.Size()
	if size < known.Size || size > known.Size && !last {
		return 0, r.disproved(known)
	}
	r.sealed++
	next, same, err := s.Compare(known, &r.stream, r.mayBeAt)
	switch {
	case err != nil, same && next == segment.NoOffset:
		return 0, err
	case !same, last && (next > r.point || next < r.point && !r.gaps):
		return 0, r.disproved(known)
	case last:
		next = r.point // after the last batch, offsets may be missing too
	}
	r.next = next
	return known.Size, nil
}

// loadAborted loads a segment's aborted transactions, as far as the snapshot vouches for them. Unlike the
// other indexes, this one cannot be rebuilt from its segment alone, since a transaction may begin in an
// earlier one: if it has changed, the whole log is read.
func (r *attempt) loadAborted(s segment.Found) error {
	known, _ := r.proof.seal(s.Base)
	if _, there := slices.BinarySearch(r.aborted, s.Base); !there && known.Aborted.Entries == 0 {
		return nil
	}
	ok, err := s.LoadAborted(known.Aborted, r.point)
	if err == nil && !ok {
		return errDisproved
	}
	return err
}

// disproved notes the first segment that is not what the snapshot says. In a log with gaps,
// missing offsets do not show that a segment is shorter than it was, or gone.
func (r *attempt) disproved(known segment.Seal) error {
	if r.gaps {
		r.hole = &known
	}
	return errDisproved
}

func compareSeal(x segment.Seal, base int64) int { return cmp.Compare(x.Base, base) }

// mayBeAt reports whether a batch below the recovery point can be at an offset, as far as its
// header tells. room is the number of bytes that are left for it.
func (r *attempt) mayBeAt(h record.Batch, room, offset int64) bool {
	if h.FaultIn(room) != "" {
		return false
	}
	fits := offset == segment.NoOffset || h.BaseOffset() == offset || h.BaseOffset() > offset && r.gaps
	return fits && h.BaseOffset() < r.point && r.contradicts(h) == ""
}
