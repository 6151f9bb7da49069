package partition

import (
	"cmp"
	"slices"

	"github.com/brokersim/brokersim/internal/guard"
)

// stability tells the last stable offset that belongs to a high watermark: where the oldest transaction
// begins that has no marker below the high watermark. Batches at or above the high watermark make no
// difference to the answer, so it does not matter that some are only staged. It is pure.
type stability struct {
	open   []int64 // the first offsets of the transactions without a marker, ascending
	held   []hold  // one for each marker that has ended a transaction, oldest first
	marked int64   // the offset after the newest marker; 0: there was none
}

// A hold keeps the last stable offset where it was before a marker, at the first offset of the oldest
// open transaction, until that marker is committed.
type hold struct{ First, Marker int64 }

// used reports whether the log has seen a transaction.
func (s *stability) used() bool { return len(s.open) > 0 || s.marked > 0 }

// begin notes a transaction's first batch.
func (s *stability) begin(first int64) { s.open = append(s.open, first) }

// end notes the marker of the transaction that began at first. It returns the offset below which all
// transactions have their markers.
func (s *stability) end(first, marker int64) (decided int64) {
	s.held = append(s.held, hold{s.open[0], marker})
	i, _ := slices.BinarySearch(s.open, first)
	if s.open = slices.Delete(s.open, i, i+1); len(s.open) > 0 {
		return s.open[0]
	}
	return marker + 1
}

// lastStable returns the last stable offset for a high watermark. It may lie below the log start.
func (s *stability) lastStable(committed int64) int64 {
	if i := s.heldBelow(committed); i < len(s.held) && guard.MarkerCommitted.Holds() {
		return min(committed, s.held[i].First)
	}
	if len(s.open) > 0 {
		return min(committed, s.open[0])
	}
	return committed
}

// settle forgets the holds whose markers are committed.
func (s *stability) settle(committed int64) { s.held = s.held[s.heldBelow(committed):] }

// heldBelow counts the holds whose markers lie below offset.
func (s *stability) heldBelow(offset int64) int {
	i, _ := slices.BinarySearchFunc(s.held, offset, func(h hold, offset int64) int { return cmp.Compare(h.Marker, offset) })
	return i
}

// firstOffsets returns where the open transactions of these producers begin, ascending.
func firstOffsets(byID map[int64]*producer) (open []int64) {
	for _, p := range byID {
		if p.inTransaction() {
			open = append(open, p.first)
		}
	}
	slices.Sort(open)
	return open
}
