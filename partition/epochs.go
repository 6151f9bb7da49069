package partition

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/partition/record"
)

// EpochStart is the offset of the first record of a leader epoch.
type EpochStart struct {
	Epoch  int32
	Offset int64
}

// EpochEnd is where a leader epoch ends in a log: the offset of the first record
// of the next epoch that the log knows.
type EpochEnd struct {
	Epoch  int32
	Offset int64
}

// UndefinedEpochEnd is the result for an epoch whose end the log cannot determine.
var UndefinedEpochEnd = EpochEnd{-1, -1}

// epochStarts is the leader epoch cache (KIP-101): one entry for each epoch that a
// log has records of, both columns strictly increasing, and perhaps one more for
// a leader that has appended nothing yet. Its methods return changed copies.
type epochStarts []EpochStart

func (e epochStarts) latest() int32 {
	if len(e) == 0 {
		return -1
	}
	return e[len(e)-1].Epoch
}

// epochAt returns the epoch that a record at offset has; -1 if that is not known.
func (e epochStarts) epochAt(offset int64) int32 {
	i, found := slices.BinarySearchFunc(e, offset, func(s EpochStart, offset int64) int { return cmp.Compare(s.Offset, offset) })
	if !found {
		i--
	}
	if i < 0 {
		return -1
	}
	return e[i].Epoch
}

// checkEpoch returns why a batch's leader epoch contradicts the epoch cache, or "" if it does not. The
// check is needed because a batch's CRC does not cover the epoch. A batch that begins below the
// first entry may have the epoch of that entry, or any older one.
func (e epochStarts) checkEpoch(h record.Batch) string {
	if len(e) > 0 && h.BaseOffset() < e[0].Offset && h.LeaderEpoch() <= e[0].Epoch {
		return ""
	}
	if at := e.epochAt(h.BaseOffset()); h.LeaderEpoch() != at && max(h.LeaderEpoch(), at) >= 0 {
		return fmt.Sprintf("its epoch is %d and not %d", h.LeaderEpoch(), at)
	}
	return ""
}

// matchesEpoch reports whether a batch has the epoch that the checkpoint e gives for its offset. Each epoch
// is in the checkpoint before its first batch is written. Below the log start, matchesEpoch can only detect
// an epoch that is too new.
func (e epochStarts) matchesEpoch(h record.Batch) bool {
	if len(e) > 0 && h.NextOffset() <= e[0].Offset {
		return h.LeaderEpoch() <= e[0].Epoch
	}
	return h.LeaderEpoch() == e.epochAt(h.LastOffset())
}

// hasBegun reports whether epoch is the latest one and began at or below offset, so that assign would change
// nothing. It is also true for a negative epoch.
func (e epochStarts) hasBegun(epoch int32, offset int64) bool {
	n := len(e)
	return epoch < 0 || n > 0 && e[n-1].Epoch == epoch && e[n-1].Offset <= offset
}

// assign records that epoch begins at offset, and removes entries that contradict this. It
// changes nothing if the epoch is the latest and has begun already.
func (e epochStarts) assign(epoch int32, offset int64) epochStarts {
	if e.hasBegun(epoch, offset) {
		return e
	}
	keep := len(e)
	for keep > 0 && (e[keep-1].Epoch >= epoch || e[keep-1].Offset >= offset) {
		keep--
	}
	return append(e[:keep:keep], EpochStart{epoch, offset})
}

// truncateFromEnd forgets the epochs that begin at offset or above.
func (e epochStarts) truncateFromEnd(offset int64) epochStarts {
	keep := len(e)
	for keep > 0 && e[keep-1].Offset >= offset {
		keep--
	}
	return e[:keep:keep]
}

// truncateFromStart forgets what lies below a log's new start. The epoch that the start falls
// into now begins there.
func (e epochStarts) truncateFromStart(offset int64) epochStarts {
	first := 0
	for first+1 < len(e) && e[first+1].Offset <= offset {
		first++
	}
	if len(e) == 0 || e[first].Offset >= offset && first == 0 {
		return e
	}
	e = slices.Clone(e[first:])
	e[0].Offset = max(e[0].Offset, offset)
	return e
}

// followedBy returns e and, after it, the epochs of later.
func (e epochStarts) followedBy(later epochStarts) epochStarts {
	for _, s := range later {
		e = e.assign(s.Epoch, s.Offset)
	}
	return e
}

// mergeCheckpoint merges e, the epochs found in the batches of a log with gaps, with kept, the epochs in the
// checkpoint. It normally returns kept, because an epoch began where the checkpoint says even if a
// compaction has removed its first batches, or all of them. If a batch contradicts the checkpoint, it
// returns e.
func (e epochStarts) mergeCheckpoint(kept epochStarts) epochStarts {
	for _, s := range e {
		if kept.epochAt(s.Offset) != s.Epoch {
			return e
		}
	}
	return kept
}

// endOffsetFor answers OffsetForLeaderEpoch (KIP-279): the largest known epoch not above the one
// asked for, and its end. logEnd is the end of the latest epoch.
func (e epochStarts) endOffsetFor(epoch int32, logEnd int64) EpochEnd {
	if epoch < 0 || len(e) == 0 || epoch > e.latest() {
		return UndefinedEpochEnd
	}
	if epoch == e.latest() {
		return EpochEnd{epoch, logEnd}
	}
	next, _ := slices.BinarySearchFunc(e, epoch+1, func(s EpochStart, epoch int32) int { return int(s.Epoch) - int(epoch) })
	if next == 0 {
		return EpochEnd{epoch, e[0].Offset}
	}
	return EpochEnd{e[next-1].Epoch, e[next].Offset}
}
