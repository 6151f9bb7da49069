package history

import "slices"

// A Reader is a consumer, or all members of a group together. Its reads are checked against the guarantees of
// read_committed. It may read an offset more than once, as consumers do after a rebalance.
type Reader struct {
	history *Records
	name    string
}

// A logCopy is one copy of a record at one position in a log, however often it was read.
type logCopy struct {
	record  *record
	at      position
	first   int       // when it was first read, on the history's clock
	readers []*Reader // without duplicates
	before  *logCopy  // a different record that was read earlier at the same position
}

// A finish records that a reader has read a topic to its end.
type finish struct {
	reader   *Reader
	reported int
}

// Reader begins the history of a reader. The name is used in messages.
func (rs *Records) Reader(name string) *Reader { return &Reader{history: rs, name: name} }

// Read reports that the reader was given a record.
func (r *Reader) Read(topic string, partition int32, offset int64, id string) {
	h := r.history
	h.mu.Lock()
	defer h.mu.Unlock()
	rec, at := h.record(topic, id), position{partition, offset}
	s := rec.copyAt(at)
	if s == nil {
		s = &logCopy{record: rec, at: at, first: h.tick(), before: rec.topic.log[at]}
		rec.topic.log[at] = s
		h.sightings, rec.sightings = append(h.sightings, s), append(rec.sightings, s)
	}
	if !s.readBy(r) {
		s.readers = append(s.readers, r)
	}
}

// Finished reports that the reader has read a topic from its start to its current end, and that no transaction is
// open there. Any record that was acknowledged (and committed, if transactional) before this call and that the
// reader has not read counts as lost. Without this report, the checker assumes that an unread record may still be
// read later.
func (r *Reader) Finished(topic string) {
	h := r.history
	h.mu.Lock()
	defer h.mu.Unlock()
	t := h.topic(topic)
	t.finishes = slices.DeleteFunc(t.finishes, func(f finish) bool { return f.reader == r })
	t.finishes = append(t.finishes, finish{r, h.tick()})
}

// copyAt returns the record's copy at a position, or nil if no reader has read it there.
func (r *record) copyAt(at position) *logCopy {
	s := r.topic.log[at]
	for s != nil && s.record != r {
		s = s.before
	}
	return s
}

func (c *logCopy) readBy(r *Reader) bool { return c != nil && slices.Contains(c.readers, r) }

func (c *logCopy) where() string { return c.record.topic.where(c.at) }
