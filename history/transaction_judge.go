package history

import (
	"cmp"
	"maps"
	"slices"
)

// isolation judges a copy that stems from a transaction, for certain or at best.
func (j *judge) isolation(s *sighting, t *Transaction, certain bool) {
	r := s.record
	switch {
	case t.aborted != 0:
		j.found(ErrDirtyRead, r.topic, "%s read %q at %s, though %s was aborted", s.readers[0].name, r.id, s.where(), t.name())
	case s.first < cmp.Or(t.asked, never):
		j.found(ErrDirtyRead, r.topic, "%s read %q at %s, though %s had not asked to commit", s.readers[0].name, r.id, s.where(), t.name())
	case certain && j.shown[t] == nil:
		j.shown[t] = s
	}
	if t.aborted != 0 || t.asked == 0 {
		j.void[s] = true
	}
}

// halves finds transactions of which one record was read and another one is missing.
func (j *judge) halves() {
	for _, t := range j.transactions {
		s, reader := j.missing(t)
		if s == nil {
			continue
		}
		j.absent[t] = true
		if there := j.shown[t]; there != nil && there.record != s.record {
			j.found(ErrHalfTransaction, s.record.topic, "of %s, %q is at %s, but %s found no %q at %s",
				t.name(), there.record.id, there.where(), reader.name, s.record.id, s.record.topic.where(s.at))
		}
	}
}

// missing returns an acknowledged record of a transaction that a reader has finished without, or nil.
func (j *judge) missing(t *Transaction) (*Send, *Reader) {
	for _, s := range t.sends {
		for _, f := range s.record.topic.finishes {
			if max(cmp.Or(s.acked, never), s.readable()) < f.told && !s.expendable && !j.given(f.reader, s) {
				return s, f.reader
			}
		}
	}
	return nil, nil
}

func (j *judge) hasCommitted(t *Transaction) bool { return t.committed != 0 || j.shown[t] != nil }

func (j *judge) mayHaveCommitted(t *Transaction) bool {
	return j.hasCommitted(t) || t.asked != 0 && t.aborted == 0 && !j.absent[t]
}

// progress is what a group has made of a partition.
type progress struct {
	source
	// by holds the offsets that are known to have records, each with the transaction that has
	// committed it, else one that may have, else nil.
	by map[int64]*Transaction
	// from is the lowest offset that was consumed, and to the highest that was committed.
	from, to int64
}

// inputs finds records that a group has worked off twice, or not at all.
func (j *judge) inputs() {
	var all []*progress
	of := map[source]*progress{}
	for _, t := range j.transactions {
		for _, in := range t.inputs {
			p := of[in.source]
			if p == nil {
				p = &progress{source: in.source, by: map[int64]*Transaction{}, from: in.offset, to: -1}
				of[in.source], all = p, append(all, p)
			}
			j.consume(p, in.offset, t)
		}
	}
	if len(all) > 0 {
		j.skipped(all)
	}
}

func (j *judge) consume(p *progress, offset int64, t *Transaction) {
	before := p.by[offset]
	p.from = min(p.from, offset)
	switch {
	case j.hasCommitted(t):
		if before != nil && before != t && j.hasCommitted(before) {
			j.found(ErrRepeatedInput, p.topic, "group %s consumed %s in %s and again in %s",
				p.group, p.topic.where(place{p.partition, offset}), before.name(), t.name())
		}
		p.by[offset], p.to = t, max(p.to, offset)
	case j.mayHaveCommitted(t):
		p.by[offset] = cmp.Or(before, t)
	default:
		p.by[offset] = before
	}
}

// skipped finds gaps in what was committed. Markers and aborted records take offsets, too, so a gap
// counts only where some report tells of a record.
func (j *judge) skipped(all []*progress) {
	known := map[topicPartition][]int64{}
	note := func(r *record, at place) {
		if in := (topicPartition{r.topic.name, at.partition}); !r.expendable && !j.lost[r] {
			known[in] = append(known[in], at.offset)
		}
	}
	for _, s := range j.acks {
		if s.promised() != never && !j.gone[s] {
			note(s.record, s.at)
		}
	}
	for _, s := range j.sightings {
		if j.stands(s) {
			note(s.record, s.at)
		}
	}
	for _, p := range all {
		offsets := append(slices.Collect(maps.Keys(p.by)), known[topicPartition{p.topic.name, p.partition}]...)
		offsets = slices.DeleteFunc(offsets, func(o int64) bool { return o < p.from || o > p.to || p.by[o] != nil })
		slices.Sort(offsets)
		for _, o := range slices.Compact(offsets) {
			j.found(ErrSkippedInput, p.topic, "group %s has moved past %s, which no committed transaction consumed", p.group, p.topic.where(place{p.partition, o}))
		}
	}
}
