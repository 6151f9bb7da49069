package history

import (
	"fmt"
	"sync"
)

// Records is the history of the records of some topics: who sent them, in which transaction, and who read them. The
// zero value is empty. Its methods, and those of the values that it returns, are safe for concurrent use.
//
// A record is identified by its topic and an id that both its producer and its readers can determine, such as an
// order number. A record that is resent after an abort or a crash has the same id, and must still appear only once.
type Records struct {
	mu           sync.Mutex
	clock        int // logical clock that counts the reports
	topics       map[string]*topic
	sends        []*Send // like all lists here, in the order in which they were reported
	acks         []*Send
	sightings    []*logCopy
	transactions []*Transaction
	allowed      []error
}

type topic struct {
	name     string
	records  map[string]*record // by id
	log      map[position]*logCopy
	sent     bool // some producer reports what it sends here
	finishes []finish
}

// A position is the partition and offset of a record within its topic.
type position struct {
	partition int32
	offset    int64
}

func (t *topic) where(at position) string {
	if at.offset < 0 {
		return fmt.Sprint("some offset of ", topicPartition{t.name, at.partition})
	}
	return fmt.Sprintf("offset %d of %v", at.offset, topicPartition{t.name, at.partition})
}

// A record collects all reports for one id in a topic.
type record struct {
	topic     *topic
	id        string
	sends     []*Send
	sightings []*logCopy

	expendable bool // Expendable was called for one of its sends
}

// A Producer sends one record after another, and expects each partition to keep that order. Goroutines that share a
// client concurrently need one Producer each.
type Producer struct {
	history *Records
	name    string
	begun   int // transactions
}

// A Send is one attempt of a program to write a record. Until it is acknowledged the record may be
// in the log or not, so a failure needs no report.
type Send struct {
	record       *record
	by           *Producer
	in           *Transaction // nil if the send is not transactional
	began, acked int          // on the history's clock; acked is 0 if it was not
	at           position     // the offset is negative if it is not known
	expendable   bool
}

// Producer begins the history of a producer. The name is used in messages.
func (rs *Records) Producer(name string) *Producer { return &Producer{history: rs, name: name} }

// Sending reports that a record is about to be handed to the client, outside of any transaction.
func (p *Producer) Sending(topic, id string) *Send { return p.sending(topic, id, nil) }

func (p *Producer) sending(topic, id string, in *Transaction) *Send {
	h := p.history
	h.mu.Lock()
	defer h.mu.Unlock()
	r := h.record(topic, id)
	s := &Send{record: r, by: p, in: in, began: h.tick(), at: position{offset: -1}}
	h.sends, r.sends, r.topic.sent = append(h.sends, s), append(r.sends, s), true
	if in != nil {
		in.sends = append(in.sends, s)
	}
	return s
}

// Acked reports that the record was acknowledged. Pass offset -1 if the client does not provide it. Only the first
// call counts.
func (s *Send) Acked(partition int32, offset int64) {
	h := s.by.history
	h.mu.Lock()
	defer h.mu.Unlock()
	if s.acked == 0 {
		s.acked, s.at = h.tick(), position{partition, offset}
		h.acks = append(h.acks, s)
	}
}

// Expendable reports that the record may disappear without counting as lost, because compaction, retention or
// DeleteRecords may remove it.
func (s *Send) Expendable() {
	h := s.by.history
	h.mu.Lock()
	defer h.mu.Unlock()
	s.expendable, s.record.expendable = true, true
}

func (rs *Records) topic(name string) *topic {
	if rs.topics == nil {
		rs.topics = map[string]*topic{}
	}
	t := rs.topics[name]
	if t == nil {
		t = &topic{name: name, records: map[string]*record{}, log: map[position]*logCopy{}}
		rs.topics[name] = t
	}
	return t
}

func (rs *Records) record(topic, id string) *record {
	t := rs.topic(topic)
	r := t.records[id]
	if r == nil {
		r = &record{topic: t, id: id}
		t.records[id] = r
	}
	return r
}

func (rs *Records) tick() int {
	rs.clock++
	return rs.clock
}
