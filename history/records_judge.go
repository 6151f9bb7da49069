package history

import (
	"cmp"
	"math"
	"slices"
)

// never is later than every report.
const never = math.MaxInt

// A finder is told what is wrong, and in which topic.
type finder func(kind error, in *topic, format string, args ...any)

// A judge goes through a history of records once. Where the reports leave a doubt, it assumes
// whatever keeps the promises.
type judge struct {
	*Records
	found finder

	void   map[*sighting]bool         // copies of transactions that are aborted or open
	shown  map[*Transaction]*sighting // a copy which shows that the transaction has committed
	absent map[*Transaction]bool      // a reader that has finished lacks one of its records
	gone   map[*Send]bool             // not where it was acknowledged
	lost   map[*record]bool
}

func (h *Records) judge(found finder) *judge {
	j := &judge{
		Records: h, found: found, void: map[*sighting]bool{}, shown: map[*Transaction]*sighting{},
		absent: map[*Transaction]bool{}, gone: map[*Send]bool{}, lost: map[*record]bool{},
	}
	for _, s := range h.sightings {
		if r := s.record; s == r.sightings[0] {
			j.origins(r)
			j.copies(r)
		}
	}
	j.losses()
	j.order()
	j.halves()
	j.inputs()
	return j
}

// origins finds out which send each copy of a record stems from, and whether it could be read.
func (j *judge) origins(r *record) {
	if len(r.sends) == 0 {
		if s := r.sightings[0]; r.topic.sent {
			j.found(ErrPhantom, r.topic, "%s read %q at %s, which nobody sent", s.readers[0].name, r.id, s.where())
		}
		return
	}
	// A copy that no ack names stems from a send without an answer, or from a retry of a client
	// that does not number its records.
	acked, suspects := map[place]*Send{}, make([]*Send, 0, 1)
	for _, s := range r.sends {
		if s.at.offset >= 0 {
			acked[s.at] = s
		}
		if s.at.offset < 0 || s.in == nil {
			suspects = append(suspects, s)
		}
	}
	if len(suspects) == 0 {
		suspects = r.sends
	}
	kindest := slices.MinFunc(suspects, func(a, b *Send) int { return cmp.Compare(a.readable(), b.readable()) })
	for _, s := range r.sightings {
		if from := cmp.Or(acked[s.at], kindest); from.in != nil {
			j.isolation(s, from.in, acked[s.at] != nil || len(suspects) == 1)
		}
	}
}

// readable returns from when on the record may be read.
func (s *Send) readable() int {
	switch {
	case s.in == nil:
		return s.began
	case s.in.aborted != 0:
		return never
	}
	return cmp.Or(s.in.asked, never)
}

// promised returns from when on the record must be there.
func (s *Send) promised() int {
	if s.in == nil {
		return cmp.Or(s.acked, never)
	}
	return max(cmp.Or(s.acked, never), cmp.Or(s.in.committed, never))
}

// stands reports whether a copy is one that readers are meant to have.
func (j *judge) stands(s *sighting) bool { return !j.void[s] }

// copies finds a record that is there more than once.
func (j *judge) copies(r *record) {
	var first *sighting
	for _, s := range r.sightings {
		if !j.stands(s) {
			continue
		}
		if first = cmp.Or(first, s); first != s {
			j.found(ErrDoubled, r.topic, "%q is at %s and again at %s", r.id, first.where(), s.where())
		}
	}
}

// losses finds records that were promised or read, and of which no copy is left.
func (j *judge) losses() {
	for _, s := range j.acks {
		r, t := s.record, s.record.topic
		if other := t.log[s.at]; other != nil && other.record != r {
			j.gone[s] = true
		}
		for _, f := range t.finishes {
			if s.expendable || f.told < s.promised() || j.given(f.reader, s) {
				continue
			}
			if j.gone[s] = true; !j.hasCopy(f.reader, r) {
				j.lose(r, "%q of %s was acknowledged at %s, and %s has read to the end without it", r.id, s.sender(), t.where(s.at), f.reader.name)
			}
		}
		if other := t.log[s.at]; other != nil && len(r.sightings) == 0 && len(r.sends) == 1 && s.promised() != never {
			j.lose(r, "%q of %s was acknowledged at %s, where %s read %q", r.id, s.sender(), other.where(), other.readers[0].name, other.record.id)
		}
	}
	for _, s := range j.sightings {
		if was := s.before; was != nil && j.stands(was) {
			j.lose(was.record, "%s read %q at %s, where %s later read %q", was.readers[0].name, was.record.id, s.where(), s.readers[0].name, s.record.id)
		}
		r := s.record
		for _, f := range r.topic.finishes {
			if s.first < f.told && j.stands(s) && !r.expendable && !s.readBy(f.reader) && !j.hasCopy(f.reader, r) {
				j.lose(r, "%s read %q at %s, and %s has read to the end without it", s.readers[0].name, r.id, s.where(), f.reader.name)
			}
		}
	}
}

func (j *judge) lose(r *record, format string, args ...any) {
	if !j.lost[r] {
		j.lost[r] = true
		j.found(ErrLost, r.topic, format, args...)
	}
}

// given reports whether a reader was given what a send has written.
func (j *judge) given(to *Reader, s *Send) bool {
	if s.at.offset < 0 {
		return j.hasCopy(to, s.record)
	}
	return s.record.sightingAt(s.at).readBy(to)
}

func (j *judge) hasCopy(reader *Reader, r *record) bool {
	return slices.ContainsFunc(r.sightings, func(s *sighting) bool { return s.readBy(reader) && j.stands(s) })
}

func (s *Send) sender() string {
	if s.in != nil {
		return s.in.name()
	}
	return s.by.name
}

// order compares the offset of each send with that of its producer's send before, and with the
// highest that had been acknowledged to anybody by then. The offsets of records that are gone were
// given out again, so they say nothing.
func (j *judge) order() {
	type lane struct {
		topic     *topic
		partition int32
		by        *Producer // nil: anybody
	}
	placed := func(s *Send) bool { return s.at.offset >= 0 && !j.gone[s] }
	ahead, acks := map[lane]*Send{}, j.acks
	for _, s := range j.sends {
		for ; len(acks) > 0 && acks[0].acked < s.began; acks = acks[1:] {
			a := acks[0]
			if all := (lane{a.record.topic, a.at.partition, nil}); placed(a) && (ahead[all] == nil || ahead[all].at.offset < a.at.offset) {
				ahead[all] = a
			}
		}
		if !placed(s) {
			continue
		}
		t := s.record.topic
		own := lane{t, s.at.partition, s.by}
		for _, earlier := range []*Send{ahead[own], ahead[lane{t, s.at.partition, nil}]} {
			if earlier != nil && s.at.offset <= earlier.at.offset {
				j.found(ErrReordered, t, "%q of %s is at %s, though it was sent after %q of %s, which is at %d",
					s.record.id, s.by.name, t.where(s.at), earlier.record.id, earlier.by.name, earlier.at.offset)
				break
			}
		}
		ahead[own] = s
	}
}
