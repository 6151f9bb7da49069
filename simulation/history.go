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
	// older ones. A tombstone replaces all of them, and is later deleted itself.
	Key       string
	Tombstone bool
	// Acks is what the producer asked for; only what was acknowledged by all in-sync
	// replicas must survive.
	Acks int16
	// Idempotent says that the producer is idempotent, so the record must not be duplicated,
	// whether it was acknowledged or not.
	Idempotent bool

	Ended int // when the client reported the outcome, on the history's clock; 0: it has not
	// Offset is where the ack says that the record is; -1: the record was not
	// acknowledged, so it is unknown whether it is in the log.
	Offset int64

	ordered *history.Send // nil if the record need not survive
}

// A Read is one record that a reader received. Reads are kept in the order in which they came.
type Read struct {
	Reader string
	Place  metadata.TopicPartition
	Offset int64
	Epoch  int32 // of the leader that wrote the record
	Value  string
	Key    string // as in Send
	// Numbered is the producer id and epoch of the record, within which sequence numbers are unique.
	// A former leader that lacks a client's newest records may tell the client that a sequence number
	// is out of order. The client then assumes that records were lost, and sends them again under a
	// new epoch. It does the same with Kafka, whose guarantee only covers one producer id and epoch.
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
	// forgotten says which records of a partition may have been deleted, and which must have been.
	forgotten map[metadata.TopicPartition]DeletionBounds
	starts    logStarts
	owners    owners
	groups    groupHistory
	// order checks the order of the records that must survive. Losses and duplicates are checked in this package,
	// with information that a client alone lacks: producer epochs, deletions and each leader's log start offset.
	order     history.Records
	producers map[string]*history.Producer
}

// tick advances the history's clock. The history is locked until unlock is called.
func (h *History) tick() (unlock func()) {
	h.mu.Lock()
	h.clock++
	return h.mu.Unlock
}

// innerMap returns the map that a map of maps has at a key. It creates either map if it is missing.
func innerMap[K, L comparable, V any](outer *map[K]map[L]V, key K) map[L]V {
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
		if h.producers[s.Producer] == nil || !s.Idempotent { // Without idempotence, records may overtake each other.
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

// Saw records what a reader received.
func (h *History) Saw(r Read) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.reads = append(h.reads, r)
}

// Promised returns the acknowledged end offsets: for each partition, the end of what all
// in-sync replicas have acknowledged so far. Every future leader must have the records below it.
func (h *History) Promised() map[metadata.TopicPartition]int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return maps.Clone(h.acked)
}

// A Counts has the statistics of a run: counts of records, offset commits and generations.
type Counts struct {
	// Open counts the sent records for which the client has reported no result.
	Sent, Acked, Open, Read int
	// Forfeited counts the records that only their leader had acknowledged (acks=1) and
	// that are gone, which is allowed.
	Forfeited int
	// Aged counts the acknowledged records that need not be there any more, because
	// they were deleted or their topic is compacted.
	Aged int
	// Commits counts the offsets that members and other clients asked to commit. Refused counts
	// those that were rejected, because they came too late or not from a member.
	Commits, Refused, Generations int
}

func (c Counts) String() string {
	return fmt.Sprintf("%d records sent, %d acknowledged, %d without a result, %d reads, %d lost with acks=1, %d deleted or compacted, %d offset commits, %d rejected, %d generations",
		c.Sent, c.Acked, c.Open, c.Read, c.Forfeited, c.Aged, c.Commits, c.Refused, c.Generations)
}

// Check returns a tally of the run, and the violations of the cluster's guarantees that the history
// shows, at most a few of each kind.
func (h *History) Check() (Counts, []error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	j := checker{values: map[string]*Send{}, forgotten: h.forgotten, starts: h.starts, offsetsOf: map[string][]int64{}, kinds: map[string]int{}, copies: map[valueAndProducer][]recordCopy{}}
	for _, s := range h.sends {
		j.values[s.Value] = s
	}
	j.checkReadersAgree(h.reads)
	j.checkReadersAdvance(h.reads)
	j.checkNoDuplicates()
	j.checkAckedSurvive(h.sends, h.reads)
	j.checkCompacted(h.sends, h.reads)
	j.checkOffsets(h.groups)
	j.checkDelivered(h.groups, j.endOffsets())
	for _, f := range h.groups.metadata {
		j.tally.Generations += len(f.members)
	}
	j.tally.Read = len(h.reads)
	return j.tally, append(j.errs, h.order.Broken()...)
}

// acksAll is what a producer asks for if its records must survive.
const acksAll int16 = -1

type checker struct {
	values    map[string]*Send
	logs      map[metadata.TopicPartition]map[int64]string // what was seen where
	offsetsOf map[string][]int64                           // where a value was seen, each offset once
	forgotten map[metadata.TopicPartition]DeletionBounds
	starts    logStarts
	// copies holds where a value was seen, for each producer id and epoch.
	copies map[valueAndProducer][]recordCopy
	tally  Counts
	errs   []error
	kinds  map[string]int
}

type valueAndProducer struct{ value, numbered string }

// maxErrorsPerKind bounds how many errors of one kind are reported.
const maxErrorsPerKind = 5

func (ch *checker) require(ok bool, kind, format string, args ...any) {
	if ok {
		return
	}
	if ch.kinds[kind]++; ch.kinds[kind] <= maxErrorsPerKind {
		ch.errs = append(ch.errs, fmt.Errorf(kind+": "+format, args...))
	}
}

// checkReadersAgree rebuilds the logs from what was read, and checks that an offset has the same
// value for every reader and at all times.
func (ch *checker) checkReadersAgree(reads []Read) {
	for _, r := range reads {
		log := innerMap(&ch.logs, r.Place)
		seen, known := log[r.Offset]
		if known {
			ch.require(seen == r.Value, "inconsistent read", "%v at offset %d was %q and is %q for %s", r.Place, r.Offset, seen, r.Value, r.Reader)
			continue
		}
		log[r.Offset] = r.Value
		s, sent := ch.values[r.Value]
		ch.require(sent, "phantom", "%v at offset %d is %q, which no producer sent", r.Place, r.Offset, r.Value)
		if sent {
			ch.require(s.Place == r.Place, "phantom", "%v at offset %d is %q, which was sent to %v", r.Place, r.Offset, r.Value, s.Place)
			ch.offsetsOf[r.Value] = append(ch.offsetsOf[r.Value], r.Offset)
			n := valueAndProducer{r.Value, r.Numbered}
			ch.copies[n] = append(ch.copies[n], recordCopy{r.Offset, r.Epoch})
		}
	}
}

// checkReadersAdvance checks that each reader saw every offset after its first one,
// in order. In a compacted topic it may skip those that are gone.
func (ch *checker) checkReadersAdvance(reads []Read) {
	type position struct {
		reader    string
		partition metadata.TopicPartition
	}
	last := map[position]int64{}
	for _, r := range reads {
		at := position{r.Reader, r.Place}
		before, begun := last[at]
		ch.require(!begun || r.Offset > before, "offset went back", "%s received offset %d of %v after %d", r.Reader, r.Offset, r.Place, before)
		ch.require(!begun || r.Offset <= before+1 || r.Key != "", "skipped offset", "%s received offset %d of %v after %d", r.Reader, r.Offset, r.Place, before)
		last[at] = r.Offset
	}
}

// checkNoDuplicates checks that an idempotent producer's record was written once, or again only by a
// leader that could not know of the first copy.
func (ch *checker) checkNoDuplicates() {
	byValue := func(a, b valueAndProducer) int {
		return cmp.Or(cmp.Compare(a.value, b.value), cmp.Compare(a.numbered, b.numbered))
	}
	for _, n := range slices.SortedFunc(maps.Keys(ch.copies), byValue) {
		s, copies := ch.values[n.value], ch.copies[n]
		slices.SortFunc(copies, func(a, b recordCopy) int { return cmp.Compare(a.offset, b.offset) })
		for i := 1; i < len(copies) && s.Idempotent; i++ {
			ch.require(ch.starts.firstCopyDeleted(s.Place, copies[i-1], copies[i]), "duplicate", "%q of %s is in %v at offsets %d and %d, with the producer id and epoch %q",
				n.value, s.Producer, s.Place, copies[i-1].offset, copies[i].offset, n.numbered)
		}
	}
}

// checkAckedSurvive checks that the final readers saw what was acknowledged by all
// in-sync replicas, at the offsets that the acks named.
func (ch *checker) checkAckedSurvive(sends []*Send, reads []Read) {
	var final map[metadata.TopicPartition]map[int64]string
	for _, r := range reads {
		if r.Final {
			innerMap(&final, r.Place)[r.Offset] = r.Value
		}
	}
	starts := ch.checkLogStarts(reads)
	for _, s := range sends {
		ch.tally.Sent++
		if s.Ended == 0 {
			ch.tally.Open++
		}
		if s.Offset < 0 {
			continue
		}
		ch.tally.Acked++
		value, there := final[s.Place][s.Offset]
		switch {
		case s.Key != "" || s.Offset < starts[s.Place]:
			ch.tally.Aged++
		case s.Acks == acksAll:
			ch.require(there, "lost", "%q of %s was acknowledged at offset %d of %v, where there is nothing; it was seen at %v",
				s.Value, s.Producer, s.Offset, s.Place, ch.offsetsOf[s.Value])
			ch.require(!there || value == s.Value, "lost", "%q of %s was acknowledged at offset %d of %v, where there is %q; it was seen at %v",
				s.Value, s.Producer, s.Offset, s.Place, value, ch.offsetsOf[s.Value])
		case value != s.Value:
			ch.tally.Forfeited++
		}
	}
}
