package compaction

import (
	"slices"

	"github.com/brokersim/brokersim/partition/segment"
)

// groupSegments groups neighbouring segments that fit into one, based on their present sizes.
// end is where the last of them ends.
func groupSegments(segments []*segment.Segment, end int64, limits *segment.Limits) (groups [][]*segment.Segment) {
	var bytes, entries, times int64
	base := int64(0) // base offset of the current group
	for i, s := range segments {
		size := s.Size()
		n, m := s.IndexSizes()
		last := end
		if i+1 < len(segments) {
			last = segments[i+1].Base
		}
		bytes, entries, times = bytes+size, entries+n, times+m
		limit := int64(limits.IndexBytes)
		fits := bytes <= int64(limits.Bytes) && entries <= limit && times <= limit && (last-1-base <= maxRelativeOffset || size == 0)
		if len(groups) == 0 || !fits {
			groups = append(groups, nil)
			base, bytes, entries, times = s.Base, size, n, m
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], s)
	}
	return groups
}

// onlyEmpty reports whether all of the segments are empty.
func onlyEmpty(segments []*segment.Segment) bool {
	return !slices.ContainsFunc(segments, func(s *segment.Segment) bool { return s.Size() > 0 })
}
