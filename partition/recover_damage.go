package partition

import (
	"fmt"

	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// validBatchFollows reports whether there is a valid batch anywhere after position good, in the same
// segment or in a later one. If so, the log is damaged in the middle and does not just have a torn tail.
// After a power loss the two can look alike, since a file's later sectors may have reached the
// disk before its earlier ones. That counts as damage too, which does no harm, because such a replica
// is behind anyway.
func (r *attempt) validBatchFollows(s *segment.Segment, good, size int64, following []int64) (bool, error) {
	if ok, err := r.stream.FindBatch(s, good, size, r.gaps); ok || err != nil {
		return ok, err
	}
	for _, base := range following {
		s, err := segment.Open(r.dir.fs, r.dir.path, base, r.gaps)
		if err != nil {
			return false, err
		}
		ok, err := r.stream.FindBatch(s.Segment, 0, s.Size(), r.gaps)
		s.Close()
		if ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

// reportDamage records in r.found what the log loses by ending after the valid batches of s: either a
// torn tail or a corrupt range.
func (r *attempt) reportDamage(s *segment.Segment, good, size int64, following []int64, why string) error {
	validFollows, err := len(following) > 0, error(nil)
	if why != segment.ReasonUnverifiedHeader && why != segment.ReasonIncompleteAppend { // such batches were never synced
		validFollows, err = r.validBatchFollows(s, good, size, following)
	}
	if err != nil {
		return err
	}
	if validFollows {
		r.reportCorruption(s.Name, good, why)
		return nil
	}
	r.found.TornBytes += size - good
	garbled, err := r.tailIsGarbled(s, good, size)
	r.found.Garbled = garbled && why != segment.ReasonIncompleteAppend
	return err
}

// tailIsGarbled reports whether the bytes after the valid batches are invalid and not merely incomplete.
func (r *recovery) tailIsGarbled(s *segment.Segment, good, size int64) (bool, error) {
	if size-good < record.HeaderSize {
		return false, nil
	}
	r.stream.Begin(s)
	b, err := r.stream.Window(good, record.HeaderSize, size)
	if err != nil {
		return false, err
	}
	h := record.Batch(b)
	return h.HeaderFault() != "" || h.Size() <= size-good, nil
}

// reportLost reports that the log ends below durableEnd, an offset up to which it was durable.
func (r *attempt) reportLost(durableEnd int64) {
	file, at := segment.FileName(r.dir.path, durableEnd, segment.SnapshotSuffix), int64(0)
	if n := len(r.segments); n > 0 {
		file, at = r.segments[n-1].Name, r.segments[n-1].Size()
	}
	r.found.TornBytes = 0
	r.reportCorruption(file, at, fmt.Sprintf("the log ends at offset %d, and was durable up to %d", r.next, durableEnd))
}

// reportCorruption reports damage. There is only ever one report, since the log ends there.
func (r *attempt) reportCorruption(file string, position int64, why string) {
	r.found.Corrupt = []*segment.CorruptError{{File: file, Offset: position, Why: why}}
}
