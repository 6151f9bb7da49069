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
func (att *attempt) validBatchFollows(s *segment.Segment, good, size int64, following []int64) (bool, error) {
	if ok, err := att.stream.FindBatch(s, good, size, att.gaps); ok || err != nil {
		return ok, err
	}
	for _, base := range following {
		s, err := segment.Open(att.dir.fs, att.dir.path, base, att.gaps)
		if err != nil {
			return false, err
		}
		ok, err := att.stream.FindBatch(s.Segment, 0, s.Size(), att.gaps)
		s.Close()
		if ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

// reportDamage records in att.found what the log loses by ending after the valid batches of s: either a
// torn tail or a corrupt range.
func (att *attempt) reportDamage(s *segment.Segment, good, size int64, following []int64, why string) error {
	validFollows, err := len(following) > 0, error(nil)
	if why != segment.ReasonUnverifiedHeader && why != segment.ReasonIncompleteAppend { // such batches were never synced
		validFollows, err = att.validBatchFollows(s, good, size, following)
	}
	if err != nil {
		return err
	}
	if validFollows {
		att.reportCorruption(s.Name, good, why)
		return nil
	}
	att.found.TornBytes += size - good
	garbled, err := att.tailIsGarbled(s, good, size)
	att.found.Garbled = garbled && why != segment.ReasonIncompleteAppend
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
func (att *attempt) reportLost(durableEnd int64) {
	file, at := segment.FileName(att.dir.path, durableEnd, segment.SnapshotSuffix), int64(0)
	if n := len(att.segments); n > 0 {
		file, at = att.segments[n-1].Name, att.segments[n-1].Size()
	}
	att.found.TornBytes = 0
	att.reportCorruption(file, at, fmt.Sprintf("the log ends at offset %d, and was durable up to %d", att.next, durableEnd))
}

// reportCorruption reports damage. There is only ever one report, since the log ends there.
func (att *attempt) reportCorruption(file string, position int64, why string) {
	att.found.Corrupt = []*segment.CorruptError{{File: file, Offset: position, Why: why}}
}
