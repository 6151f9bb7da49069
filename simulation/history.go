package simulation

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/brokersim/brokersim/history"
	"github.com/brokersim/brokersim/metadata"
)

// A Send is one record that a producer handed to its client. No value is sent twice.
type Send struct {
	Producer string
	Place    metadata.TopicPartition
	Value    string
	// Key is set in a compacted topic, where a newer record of a key replaces
	// older ones. A tombstone replaces all of them, and then goes itself.
	Key       string
	Tombstone bool
	// Acks is what the producer asked for; only what was acknowledged by all in-sync
	// replicas must survive.
	Acks int16
	// Idempotent says that the client numbers its records: none is there twice,
	// acknowledged or not.
	Idempotent bool

	Ended int // when the client reported the outcome, on the history's clock; 0: it has not
	// Offset is where the ack says that the record is; -1: the record was not
	// acknowledged, and nobody knows whether it is in the log.
	Offset int64

	ordered *history.Send // nil if the record need not survive
}

// A Read is one record that a reader was given. Reads are kept in the order in which they came.
type Read struct {
	Reader string
	Place  metadata.TopicPartition
	Offset int64
	Epoch  int32 // of the leader that wrote the record
	Value  string
	Key    string // as in Send
	// Numbered names the numbering that the record is part of: the producer's id and epoch.
	// A former leader that lacks a client's newest records may tell the client that a number
	// is out of order. The client then takes records for lost, and sends them again under a
	// new epoch. It does the same with Kafka, whose promise only covers one numbering.
	Numbered string
	// Final says that the reader read everything that there was after all faults had been healed.
	Final bool
}

// A History is what the clients of one run sent and saw. Its methods are safe
// for concurrent use; its zero value is empty.
type History struct {
	mu    sync.Mutex
	clock int
	sends []*Send
	reads []Read
	acked map[metadata.TopicPartition]int64 // the highest offset that was acknowledged by all, plus one
	// forgotten says which records of a partition may be gone, and which must be.
	forgotten map[metadata.TopicPartition]Forgotten
	starts    starts
	owners    owners
	groups    groups
	// order judges the order of what must survive. Losses and duplicates are judged here, by what
	// a client alone cannot know: numberings, deletions and where each leader's log began.
	order     history.Records
	producers map[string]*history.Producer
}

// tick advances the history's clock. The history is locked until unlock is called.
func (h *History) tick() (unlock func()) {
	h.mu.Lock()
	h.clock++
	return h.mu.Unlock
}

// inside returns the map that another map has at a key. Either is made if it is missing.
func inside[K, L comparable, V any](outer *map[K]map[L]V, key K) map[L]V {
	if *outer == nil {
		*outer = map[K]map[L]V{}
	}
	if (*outer)[key] == nil {
		(*outer)[key] = map[L]V{}
	}
	return (*outer)[key]
}

// Begin notes that a record is handed to the client.
func (h *History) Begin(s Send) *Send {
	defer h.tick()()
	s.Offset = -1
	h.sends = append(h.sends, &s)
	if s.Acks == acksAll {
		if h.producers == nil {
			h.producers = map[string]*history.Producer{}
		}
		if h.producers[s.Producer] == nil || !s.Idempotent { // without numbers, records may overtake each other
			h.producers[s.Producer] = h.order.Producer(s.Producer)
		}
		s.ordered = h.producers[s.Producer].Sending(s.Place.Topic, s.Value)
	}
	return &s
}

// Acked notes that the record was acknowledged at an offset.
func (h *History) Acked(s *Send, offset int64) {
	defer h.tick()()
	s.Ended, s.Offset = h.clock, offset
	if s.Acks == acksAll {
		s.ordered.Acked(s.Place.Partition, offset)
		if h.acked == nil {
			h.acked = map[metadata.TopicPartition]int64{}
		}
		h.acked[s.Place] = max(h.acked[s.Place], offset+1)
	}
}

// Unknown notes that the client gave the record up. The record may be in the log or not.
func (h *History) Unknown(s *Send) {
	defer h.tick()()
	s.Ended = h.clock
}

// Saw notes what a reader was given.
func (h *History) Saw(r Read) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.reads = append(h.reads, r)
}

// Promised returns, for each partition, the end of what was acknowledged by all
// in-sync replicas so far. Every future leader must have the records below it.
func (h *History) Promised() map[metadata.TopicPartition]int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return maps.Clone(h.acked)
}

// A Tally counts what happened in a run.
type Tally struct {
	Sent, Acked, Open, Read int
	// Forfeited are records that only their leader had acknowledged (acks=1) and
	// that are gone, which is allowed.
	Forfeited int
	// Aged are acknowledged records that need not be there any more, because
	// they were deleted or their topic is compacted.
	Aged int
	// Commits are offsets that members and others asked to commit. Refused are
	// those of them that came too late, or from somebody who was not a member.
	Commits, Refused, Generations int
}

func (t Tally) String() string {
	return fmt.Sprintf("%d records sent, %d acknowledged, %d unanswered, %d reads, %d of acks=1 forfeited, %d aged, %d offset commits, %d refused, %d generations",
		t.Sent, t.Acked, t.Open, t.Read, t.Forfeited, t.Aged, t.Commits, t.Refused, t.Generations)
}

// Check returns everything in the history that a cluster that keeps its promises
// cannot have done, at most a few errors of each kind, and a tally of the run.
func (h *History) Check() (Tally, []error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	j := judge{values: map[string]*Send{}, forgotten: h.forgotten, starts: h.starts, places: map[string][]int64{}, kinds: map[string]int{}, numbered: map[numbering][]copied{}}
	for _, s := range h.sends {
		j.values[s.Value] = s
	}
	j.readersAgree(h.reads)
	j.readersAdvance(h.reads)
	j.valuesAreThereOnce()
	j.ackedIsThere(h.sends, h.reads)
	j.newestIsThere(h.sends, h.reads)
	j.offsetsAreKept(h.groups)
	j.everythingWasDelivered(h.groups, j.ends())
	for _, f := range h.groups.facts {
		j.tally.Generations += len(f.members)
	}
	j.tally.Read = len(h.reads)
	return j.tally, append(j.wrong, h.order.Broken()...)
}

// acksAll is what a producer asks for if its records must survive.
const acksAll int16 = -1

type judge struct {
	values    map[string]*Send
	logs      map[metadata.TopicPartition]map[int64]string // what was seen where
	places    map[string][]int64                           // where a value was seen, each offset once
	forgotten map[metadata.TopicPartition]Forgotten
	starts    starts
	// numbered holds where a value was seen under one numbering.
	numbered map[numbering][]copied
	tally    Tally
	wrong    []error
	kinds    map[string]int
}

type numbering struct{ value, numbered string }

// most bounds how many errors of one kind are reported.
const most = 5

func (j *judge) must(ok bool, kind, format string, args ...any) {
	if ok {
		return
	}
	if j.kinds[kind]++; j.kinds[kind] <= most {
		j.wrong = append(j.wrong, fmt.Errorf(kind+": "+format, args...))
	}
}

// readersAgree rebuilds the logs from what was read, and compares: at one offset
// there is one value, for every reader and for ever.
func (j *judge) readersAgree(reads []Read) {
	for _, r := range reads {
		log := inside(&j.logs, r.Place)
		seen, known := log[r.Offset]
		if known {
			j.must(seen == r.Value, "torn", "%v at offset %d was %q and is %q for %s", r.Place, r.Offset, seen, r.Value, r.Reader)
			continue
		}
		log[r.Offset] = r.Value
		s, sent := j.values[r.Value]
		j.must(sent, "phantom", "%v at offset %d is %q, which nobody sent", r.Place, r.Offset, r.Value)
		if sent {
			j.must(s.Place == r.Place, "phantom", "%v at offset %d is %q, which was sent to %v", r.Place, r.Offset, r.Value, s.Place)
			j.places[r.Value] = append(j.places[r.Value], r.Offset)
			n := numbering{r.Value, r.Numbered}
			j.numbered[n] = append(j.numbered[n], copied{r.Offset, r.Epoch})
		}
	}
}

// readersAdvance checks that each reader saw every offset after its first one,
// in order. In a compacted topic it may skip those that are gone.
func (j *judge) readersAdvance(reads []Read) {
	type position struct {
		reader string
		place  metadata.TopicPartition
	}
	last := map[position]int64{}
	for _, r := range reads {
		at := position{r.Reader, r.Place}
		before, begun := last[at]
		j.must(!begun || r.Offset > before, "back", "%s was given offset %d of %v after %d", r.Reader, r.Offset, r.Place, before)
		j.must(!begun || r.Offset <= before+1 || r.Key != "", "skip", "%s was given offset %d of %v after %d", r.Reader, r.Offset, r.Place, before)
		last[at] = r.Offset
	}
}

// valuesAreThereOnce checks that an idempotent producer's record was written once, or again only by a
// leader that could not know of the first copy.
func (j *judge) valuesAreThereOnce() {
	for n, copies := range j.numbered {
		s := j.values[n.value]
		slices.SortFunc(copies, func(a, b copied) int { return cmp.Compare(a.offset, b.offset) })
		for i := 1; i < len(copies) && s.Idempotent; i++ {
			j.must(j.starts.forgot(s.Place, copies[i-1], copies[i]), "duplicate", "%q of %s is in %v at offsets %d and %d, numbered by %q",
				n.value, s.Producer, s.Place, copies[i-1].offset, copies[i].offset, n.numbered)
		}
	}
}

// ackedIsThere checks that the final readers saw what was acknowledged by all
// in-sync replicas, at the offsets that the acks named.
func (j *judge) ackedIsThere(sends []*Send, reads []Read) {
	var final map[metadata.TopicPartition]map[int64]string
	for _, r := range reads {
		if r.Final {
			inside(&final, r.Place)[r.Offset] = r.Value
		}
	}
	starts := j.startsAreRight(reads)
	for _, s := range sends {
		j.tally.Sent++
		if s.Ended == 0 {
			j.tally.Open++
		}
		if s.Offset < 0 {
			continue
		}
		j.tally.Acked++
		value, there := final[s.Place][s.Offset]
		switch {
		case s.Key != "" || s.Offset < starts[s.Place]:
			j.tally.Aged++
		case s.Acks == acksAll:
			j.must(there, "lost", "%q of %s was acknowledged at offset %d of %v, where there is nothing; it was seen at %v",
				s.Value, s.Producer, s.Offset, s.Place, j.places[s.Value])
			j.must(!there || value == s.Value, "lost", "%q of %s was acknowledged at offset %d of %v, where there is %q; it was seen at %v",
				s.Value, s.Producer, s.Offset, s.Place, value, j.places[s.Value])
		case value != s.Value:
			j.tally.Forfeited++
		}
	}
}
