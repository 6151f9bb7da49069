package history

import (
	"cmp"
	"maps"
	"slices"
)

// checkIsolation checks that reading a copy written by t was not a dirty read. certain is false if t is only the
// most lenient of several possible origins.
func (j *checker) checkIsolation(s *logCopy, t *Transaction, certain bool) {
	r := s.record
	switch {
	case t.aborted != 0:
		j.found(ErrDirtyRead, s.place(), "%s read %q at %s, though %s was aborted", s.readers[0].name, r.id, s.where(), t.name())
	case s.first < cmp.Or(t.commitRequested, never):
		j.found(ErrDirtyRead, s.place(), "%s read %q at %s, though %s had not asked to commit", s.readers[0].name, r.id, s.where(), t.name())
	case certain && j.commitEvidence[t] == nil:
		j.commitEvidence[t] = s
	}
	if t.aborted != 0 || t.commitRequested == 0 {
		j.uncommitted[s] = true
	}
}

// checkAtomicity finds transactions of which one record was read and another one is missing.
func (j *checker) checkAtomicity() {
	for _, t := range j.transactions {
		s, reader := j.findMissingSend(t)
		if s == nil {
			continue
		}
		j.absent[t] = true
		if there := j.commitEvidence[t]; there != nil && there.record != s.record {
			j.found(ErrHalfTransaction, s.place(), "of %s, %q is at %s, but %s found no %q at %s",
				t.name(), there.record.id, there.where(), reader.name, s.record.id, s.record.topic.where(s.at))
		}
	}
}

// findMissingSend returns an acknowledged send of the transaction that a finished reader did not get, and that reader, or
// nils.
func (j *checker) findMissingSend(t *Transaction) (*Send, *Reader) {
	for _, s := range t.sends {
		for _, f := range s.record.topic.finishes {
			if max(cmp.Or(s.acked, never), s.readableAt()) < f.reported && !s.expendable && !j.wasDelivered(f.reader, s) {
				return s, f.reader
			}
		}
	}
	return nil, nil
}

func (j *checker) hasCommitted(t *Transaction) bool {
	return t.committed != 0 || j.commitEvidence[t] != nil
}

func (j *checker) mayHaveCommitted(t *Transaction) bool {
	return j.hasCommitted(t) || t.commitRequested != 0 && t.aborted == 0 && !j.absent[t]
}

// progress tracks which offsets of a partition a group has consumed in transactions.
type progress struct {
	source
	// by maps each consumed offset to the transaction that committed it. If there is none, the value is a
	// transaction that may have committed it, or nil.
	by map[int64]*Transaction
	// from is the lowest offset that was consumed, and to the highest that was committed.
	from, to int64
}

// checkInputs finds input records that a group has processed twice, or skipped.
func (j *checker) checkInputs() {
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
		j.checkSkippedInputs(all)
	}
}

func (j *checker) consume(p *progress, offset int64, t *Transaction) {
	before := p.by[offset]
	p.from = min(p.from, offset)
	switch {
	case j.hasCommitted(t):
		if before != nil && before != t && j.hasCommitted(before) {
			j.found(ErrRepeatedInput, place{p.topic.name, position{p.partition, offset}, t.by.name}, "group %s consumed %s in %s and again in %s",
				p.group, p.topic.where(position{p.partition, offset}), before.name(), t.name())
		}
		p.by[offset], p.to = t, max(p.to, offset)
	case j.mayHaveCommitted(t):
		p.by[offset] = cmp.Or(before, t)
	default:
		p.by[offset] = before
	}
}

// checkSkippedInputs finds gaps in the committed inputs. Markers and aborted records also take offsets, so a gap
// counts only if some report shows a record at that offset.
func (j *checker) checkSkippedInputs(all []*progress) {
	known := map[topicPartition][]int64{}
	note := func(r *record, at position) {
		if in := (topicPartition{r.topic.name, at.partition}); !r.expendable && !j.lost[r] {
			known[in] = append(known[in], at.offset)
		}
	}
	for _, s := range j.acks {
		if s.guaranteedAt() != never && !j.gone[s] {
			note(s.record, s.at)
		}
	}
	for _, s := range j.sightings {
		if j.isValid(s) {
			note(s.record, s.at)
		}
	}
	for _, p := range all {
		offsets := append(slices.Collect(maps.Keys(p.by)), known[topicPartition{p.topic.name, p.partition}]...)
		offsets = slices.DeleteFunc(offsets, func(o int64) bool { return o < p.from || o > p.to || p.by[o] != nil })
		slices.Sort(offsets)
		for _, o := range slices.Compact(offsets) {
			j.found(ErrSkippedInput, place{topic: p.topic.name, at: position{p.partition, o}}, "group %s has moved past %s, which no committed transaction consumed", p.group, p.topic.where(position{p.partition, o}))
		}
	}
}
