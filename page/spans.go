package page

import (
	"slices"
	"sort"
)

// A span is the offsets from first up to, but not including, next.
type span struct{ first, next int64 }

// spans is a set of offsets, as sorted spans that do not touch.
type spans []span

// maxSpans limits the size of a set. Beyond it the oldest half is dropped.
const maxSpans = 4096

// add adds the offsets of a span, and returns how many of them are new.
func (s *spans) add(n span) (added int64) {
	added = n.next - n.first - s.count(n)
	all := *s
	from := sort.Search(len(all), func(i int) bool { return all[i].next >= n.first })
	to := from
	for ; to < len(all) && all[to].first <= n.next; to++ {
		n = span{min(n.first, all[to].first), max(n.next, all[to].next)}
	}
	if all = slices.Replace(all, from, to, n); len(all) > maxSpans {
		all = slices.Delete(all, 0, maxSpans/2)
	}
	*s = all
	return added
}

// within returns the parts of the set that lie in a span.
func (s spans) within(n span) func(func(span) bool) {
	return func(yield func(span) bool) {
		from := sort.Search(len(s), func(i int) bool { return s[i].next > n.first })
		for _, o := range s[from:] {
			if o = (span{max(o.first, n.first), min(o.next, n.next)}); o.first >= o.next || !yield(o) {
				return
			}
		}
	}
}

// count returns how many offsets of a span are in the set.
func (s spans) count(n span) (count int64) {
	for o := range s.within(n) {
		count += o.next - o.first
	}
	return count
}
