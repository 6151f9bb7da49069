package partition

import (
	"math"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// remembered is how many batches of a producer a log remembers. An idempotent client has no more
// than that many in flight.
const remembered = 5

// sweepEvery is how often a log looks for producers that have been silent for too long.
const sweepEvery = 10 * time.Minute

// producers is what a log knows of the idempotent producers that wrote to it (KIP-98): enough to
// recognise a batch that is sent again, to notice that one is missing, and to tell whose
// transaction is open. But for the tickets it is a function of the batches in the log, so followers
// and a restarted broker know the same. It is pure; its owner serialises access.
type producers struct {
	byID      map[int64]*producer
	recent    recentProducer
	stability stability
	tickets   tickets
	swept     time.Time
}

// A recentProducer is the entry of byID that has written last: most logs have one producer at a time,
// and a map is two more places in memory. Whoever replaces or deletes entries sets it to zero.
type recentProducer struct {
	id int64
	*producer
}

// get returns the producer with an id, or nil.
func (s *producers) get(id int64) *producer {
	if s.recent.id == id && s.recent.producer != nil {
		return s.recent.producer
	}
	return s.byID[id]
}

// none stands for an offset, an epoch or a sequence number that a producer does not have.
const none = -1

type producer struct {
	epoch            int16
	coordinatorEpoch int32 // of its newest marker
	marker           int64 // offset of that marker
	first            int64 // offset at which its open transaction begins
	last             int64 // newest timestamp, in ms: what its expiry is counted from
	n                int   // batches recorded in this epoch
	ring             [remembered]sent
}

// sent is one batch of a producer.
type sent struct {
	first, last           int32 // sequence numbers
	baseOffset, endOffset int64 // endOffset is the last record's
	stamp                 int64 // the leader's timestamp, or -1
}

// newest returns the batch recorded last.
func (p *producer) newest() *sent { return &p.ring[(p.n-1)%remembered] }

// record takes note of a batch that is in the log now: the header of one with data, or a whole control
// batch. If the batch aborts a transaction, record returns that.
func (s *producers) record(b offer) (a Aborted, aborts bool) {
	id, epoch := b.ProducerID(), b.ProducerEpoch()
	if id < 0 || epoch < 0 {
		return a, false
	}
	p := s.get(id)
	if p == nil {
		p = &producer{epoch: epoch, last: math.MinInt64, coordinatorEpoch: none, first: none, marker: none}
		s.put(id, p)
	}
	s.recent = recentProducer{id, p}
	if p.epoch != epoch {
		p.epoch, p.n = epoch, 0
	}
	p.last = max(p.last, b.MaxTimestamp())
	if b.Control() {
		return s.recordMarker(p, b)
	}
	if b.Transactional() && !p.inTransaction() {
		p.first = b.BaseOffset()
		s.stability.begin(p.first)
		s.tickets.void(id, epoch)
	}
	if b.BaseSequence() >= 0 {
		x := sent{b.BaseSequence(), b.LastSequence(), b.BaseOffset(), b.LastOffset(), -1}
		if b.LogAppendTime() {
			x.stamp = b.MaxTimestamp()
		}
		p.add(x)
	}
	return a, false
}

// recordMarker ends the producer's transaction, whether it is open here or only has a ticket.
func (s *producers) recordMarker(p *producer, b offer) (a Aborted, aborts bool) {
	m, ok := b.Marker()
	if !ok {
		return a, false
	}
	ended := m.Epoch
	if b.version >= metadata.TV2 {
		ended-- // the marker's epoch is that of the next transaction, which may be asking already
	}
	s.tickets.void(m.ID, ended)
	p.coordinatorEpoch, p.marker, s.stability.marked = m.CoordinatorEpoch, b.BaseOffset(), b.NextOffset()
	if !p.inTransaction() {
		return a, false
	}
	a = Aborted{ProducerID: m.ID, FirstOffset: p.first, Marker: p.marker, Decided: s.stability.end(p.first, p.marker)}
	p.first = none
	return a, !m.Commit
}

func (s *producers) put(id int64, p *producer) {
	if s.byID == nil {
		s.byID = map[int64]*producer{}
	}
	s.byID[id] = p
}

// add makes x the newest batch.
func (p *producer) add(x sent) {
	p.ring[p.n%remembered] = x
	p.n++
}

// reaches reports whether the producer may have written at or above offset.
func (p *producer) reaches(offset int64) bool {
	return p.n == 0 || max(p.newest().endOffset, p.first, p.marker) >= offset
}

// reach reports whether a truncation to offset changes what is known of any producer, also of one that
// has expired since its marker.
func (s *producers) reach(offset int64) bool {
	for _, p := range s.byID {
		if p.reaches(offset) {
			return true
		}
	}
	return s.stability.marked > offset
}

// truncate replaces what is known of the producers that reach end by what was learned from the log below
// it. The others are as they were. A transaction that has lost its marker is open again.
func (s *producers) truncate(end int64, learned producers) {
	s.recent = recentProducer{}
	for id, p := range s.byID {
		if !p.reaches(end) {
			continue
		}
		if before := learned.byID[id]; before != nil {
			s.byID[id] = before
		} else {
			delete(s.byID, id)
		}
	}
	for id, p := range learned.byID {
		if p.inTransaction() {
			s.put(id, p)
		}
	}
	was := s.stability
	s.stability = stability{open: firstOffsets(s.byID), held: was.held[:was.heldBelow(end)], marked: min(was.marked, end)}
}

// adopt adds the producers that are not known. They wrote records that the log no longer has, so no
// reader has to wait for their transactions.
func (s *producers) adopt(others map[int64]*producer) {
	for id, p := range others {
		if s.byID[id] == nil {
			p.first = none
			s.put(id, p)
		}
	}
}

// sweep now and then forgets producers that were silent for longer than expiration. It goes by
// the records' timestamps, as Kafka does. One whose transaction is open stays.
func (s *producers) sweep(now time.Time, expiration time.Duration) {
	if now.Sub(s.swept) >= min(sweepEvery, expiration) {
		s.expire(now, expiration)
	}
}

// expire does the work of sweep at once.
func (s *producers) expire(now time.Time, expiration time.Duration) {
	s.swept, s.recent = now, recentProducer{}
	s.tickets.expire(now)
	deadline := now.UnixMilli() - expiration.Milliseconds()
	for id, p := range s.byID {
		if p.last <= deadline && !p.inTransaction() {
			delete(s.byID, id)
		}
	}
}

// lastBatches returns the last offsets of the batches that must stay for their producers' sake:
// each producer's newest batch, and its newest one below committed, which becomes its newest if
// what is not committed gets lost; and its newest marker, which has its epochs. For the unsettled
// producers that is not enough: what is not committed has taken the place of what is.
func (s *producers) lastBatches(committed int64) (stay, unsettled map[int64]bool) {
	stay, unsettled = make(map[int64]bool, len(s.byID)), map[int64]bool{}
	for id, p := range s.byID {
		oldest := max(0, p.n-remembered)
		if p.marker >= committed || p.n > 0 && p.ring[oldest%remembered].endOffset >= committed {
			unsettled[id] = true
		}
		if p.marker != none {
			stay[p.marker] = true
		}
		for i := p.n - 1; i >= oldest; i-- {
			end := p.ring[i%remembered].endOffset
			if i == p.n-1 || end < committed {
				stay[end] = true
			}
			if end < committed {
				break
			}
		}
	}
	return stay, unsettled
}
