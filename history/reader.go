package history

import "slices"

// A Reader is a consumer, or all members of a group together. It is held to what read_committed
// promises. It may read an offset more than once, as consumers do after a rebalance.
type Reader struct {
	history *Records
	name    string
}

// A sighting is one copy of a record in a log, however often it was read.
type sighting struct {
	record  *record
	at      place
	first   int       // when it was first read, on the history's clock
	readers []*Reader // each once
	before  *sighting // another record that was read in the same place
}

// A finish is a reader's word that it has read all of a topic.
type finish struct {
	reader *Reader
	told   int
}

// Reader begins the history of a reader. The name is used in messages.
func (h *Records) Reader(name string) *Reader { return &Reader{history: h, name: name} }

// Read reports that the reader was given a record.
func (r *Reader) Read(topic string, partition int32, offset int64, id string) {
	h := r.history
	h.mu.Lock()
	defer h.mu.Unlock()
	rec, at := h.record(topic, id), place{partition, offset}
	s := rec.sightingAt(at)
	if s == nil {
		s = &sighting{record: rec, at: at, first: h.tick(), before: rec.topic.log[at]}
		rec.topic.log[at] = s
		h.sightings, rec.sightings = append(h.sightings, s), append(rec.sightings, s)
	}
	if !s.readBy(r) {
		s.readers = append(s.readers, r)
	}
}

// Finished reports that the reader has read a topic from its start to its present end, and that no
// transaction is open there. What was promised so far and is not among its reads is lost. Without
// this report a record that nobody has read may be yet to come.
func (r *Reader) Finished(topic string) {
	h := r.history
	h.mu.Lock()
	defer h.mu.Unlock()
	t := h.topic(topic)
	t.finishes = slices.DeleteFunc(t.finishes, func(f finish) bool { return f.reader == r })
	t.finishes = append(t.finishes, finish{r, h.tick()})
}

// sightingAt returns the record's copy in a place, or nil if nobody has read it there.
func (r *record) sightingAt(at place) *sighting {
	s := r.topic.log[at]
	for s != nil && s.record != r {
		s = s.before
	}
	return s
}

func (s *sighting) readBy(r *Reader) bool { return s != nil && slices.Contains(s.readers, r) }

func (s *sighting) where() string { return s.record.topic.where(s.at) }
