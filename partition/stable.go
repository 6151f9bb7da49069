package partition

import (
	"cmp"
	"slices"

	"github.com/brokersim/brokersim/internal/base/guard"
)

// stableOffsetTracker computes the last stable offset for a high watermark: the first offset of the oldest
// transaction that has no marker below the high watermark. Batches at or above the high watermark do not
// affect the result, so it does not matter that some are only staged. It does no I/O or locking.
type stableOffsetTracker struct {
	open         []int64           // the first offsets of the transactions without a marker, ascending
	unreplicated []unreplicatedTxn // one for each marker that has ended a transaction, oldest first
	markersEnd   int64             // the offset after the newest marker; 0: there was none
}

// An unreplicatedTxn is a transaction whose marker may not be below the high watermark yet. Until it is, the last
// stable offset stays at First, the first offset of the oldest transaction that was open before the marker.
type unreplicatedTxn struct{ First, Marker int64 }

// hasSeenTransaction reports whether the log has seen a transaction.
func (s *stableOffsetTracker) hasSeenTransaction() bool { return len(s.open) > 0 || s.markersEnd > 0 }

// begin notes a transaction's first batch.
func (s *stableOffsetTracker) begin(first int64) { s.open = append(s.open, first) }

// end notes the marker of the transaction that began at first. It returns the offset below which all
// transactions have their markers.
func (s *stableOffsetTracker) end(first, marker int64) (decided int64) {
	s.unreplicated = append(s.unreplicated, unreplicatedTxn{s.open[0], marker})
	i, _ := slices.BinarySearch(s.open, first)
	if s.open = slices.Delete(s.open, i, i+1); len(s.open) > 0 {
		return s.open[0]
	}
	return marker + 1
}

// lastStable returns the last stable offset for a high watermark. It may lie below the log start.
func (s *stableOffsetTracker) lastStable(committed int64) int64 {
	if i := s.countMarkersBelow(committed); i < len(s.unreplicated) && guard.MarkerCommitted.Holds() {
		return min(committed, s.unreplicated[i].First)
	}
	if len(s.open) > 0 {
		return min(committed, s.open[0])
	}
	return committed
}

// dropReplicated drops the entries of s.unreplicated whose markers are below the high watermark.
func (s *stableOffsetTracker) dropReplicated(committed int64) {
	s.unreplicated = s.unreplicated[s.countMarkersBelow(committed):]
}

// countMarkersBelow counts the entries of s.unreplicated whose markers are below offset.
func (s *stableOffsetTracker) countMarkersBelow(offset int64) int {
	i, _ := slices.BinarySearchFunc(s.unreplicated, offset, func(h unreplicatedTxn, offset int64) int { return cmp.Compare(h.Marker, offset) })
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
