package external

import (
	"maps"
	"slices"
)

// The kinds of findings.
const (
	lost       = "lost"
	skipped    = "skipped"
	duplicate  = "duplicate"
	outOfOrder = "out-of-order"
	stall      = "stall"
)

// A tally counts the results for each record's number.
type tally struct {
	results map[int]results
	total   int
}

type results struct {
	count int
	first int // the position of the first result among all
	// stream names the file or partition that has the results. It is "" if several have them, whose order is unknown.
	stream string
}

func (t *tally) add(stream string, number int) {
	if t.results == nil {
		t.results = map[int]results{}
	}
	t.total++
	r := t.results[number]
	if r.count++; r.count == 1 {
		r.first, r.stream = t.total, stream
	} else if r.stream != stream {
		r.stream = ""
	}
	t.results[number] = r
}

func (t tally) clone() tally { return tally{maps.Clone(t.results), t.total} }

// progress returns a number that grows while the program works, but not for ever if it repeats the same records.
func (t tally) progress() (n int) {
	const repeats = 4
	for _, r := range t.results {
		n += min(r.count, repeats)
	}
	return n
}

func (t tally) missing(records []Record) []Record {
	return slices.DeleteFunc(slices.Clone(records), func(r Record) bool { return t.results[r.Number].count > 0 })
}

// hasLast reports whether the last record of each partition has a result.
func (t tally) hasLast(records []Record) bool {
	last := map[int32]Record{}
	for _, r := range records {
		last[r.Partition] = r
	}
	return len(t.missing(slices.Collect(maps.Values(last)))) == 0
}

// check returns the kind of finding and its records, or "" if the results are as expected.
func (t tally) check(records []Record, expect string) (kind string, affected []Record) {
	if affected = t.missing(records); len(affected) > 0 {
		return lost, affected
	}
	switch expect {
	case Once:
		kind, affected = duplicate, slices.DeleteFunc(slices.Clone(records), func(r Record) bool { return t.results[r.Number].count == 1 })
	case InOrder:
		kind = outOfOrder
		affected, _ = t.early(records)
	}
	if len(affected) == 0 {
		return "", nil
	}
	return kind, affected
}

// early returns the records whose first result precedes that of an earlier record with the same key, and how many pairs
// of records it could compare. Records without a key have the order of their partition.
func (t tally) early(records []Record) (early []Record, compared int) {
	type sequence struct {
		partition   int32
		key, stream string
	}
	latest := map[sequence]int{}
	for _, r := range records {
		result := t.results[r.Number]
		if result.stream == "" {
			continue
		}
		s := sequence{r.Partition, r.Key, result.stream}
		if latest[s] > 0 {
			compared++
		}
		if result.first < latest[s] {
			early = append(early, r)
		}
		latest[s] = max(latest[s], result.first)
	}
	return early, compared
}
