package partition

import (
	"math"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// batchesPerProducer is how many recent batches of each producer a log tracks to detect duplicates. An
// idempotent client has no more than that many in flight.
const batchesPerProducer = 5

// sweepEvery is how often a log checks for expired producers.
const sweepEvery = 10 * time.Minute

// producers is the state of the idempotent producers that wrote to a log (KIP-98). It is used to
// detect duplicate and missing batches, and to track open transactions. Except for the verification
// guards it is derived from the batches in the log, so followers and a restarted broker have the same
// state. It does no I/O or locking; its owner serialises access.
type producers struct {
	byID      map[int64]*producer
	recent    recentProducer
	stable    stableOffsetTracker
	guards    verificationGuards
	lastSweep time.Time
}

// A recentProducer caches the entry of byID that wrote last. Most logs have one producer at a time, and a map
// lookup costs two more memory accesses. Code that replaces or deletes entries of byID must reset the cache.
type recentProducer struct {
	id int64
	*producer
}

// get returns the producer with an id, or nil.
func (ps *producers) get(id int64) *producer {
	if ps.recent.id == id && ps.recent.producer != nil {
		return ps.recent.producer
	}
	return ps.byID[id]
}

// none represents an offset, an epoch or a sequence number that a producer does not have.
const none = -1

type producer struct {
	epoch            int16
	coordinatorEpoch int32 // coordinator epoch of the producer's newest marker
	marker           int64 // offset of that marker
	first            int64 // offset at which its open transaction begins
	last             int64 // newest timestamp, in ms; expiration is measured from it
	n                int   // batches recorded in this epoch
	batches          [batchesPerProducer]batchMetadata
}

// batchMetadata describes one recent batch of a producer.
type batchMetadata struct {
	first, last           int32 // sequence numbers
	baseOffset, endOffset int64 // endOffset is the last record's
	appendTime            int64 // the log append time, or -1
}

// newest returns the batch recorded last.
func (p *producer) newest() *batchMetadata { return &p.batches[(p.n-1)%batchesPerProducer] }

// record updates the producer state for a batch that was added to the log. For a data batch b needs only the
// header; a control batch must be complete. If the batch aborts a transaction, record returns that transaction.
func (ps *producers) record(b incomingBatch) (a AbortedTransaction, aborts bool) {
	id, epoch := b.ProducerID(), b.ProducerEpoch()
	if id < 0 || epoch < 0 {
		return a, false
	}
	p := ps.get(id)
	if p == nil {
		p = &producer{epoch: epoch, last: math.MinInt64, coordinatorEpoch: none, first: none, marker: none}
		ps.put(id, p)
	}
	ps.recent = recentProducer{id, p}
	if p.epoch != epoch {
		p.epoch, p.n = epoch, 0
	}
	p.last = max(p.last, b.MaxTimestamp())
	if b.Control() {
		return ps.recordMarker(p, b)
	}
	if b.Transactional() && !p.inTransaction() {
		p.first = b.BaseOffset()
		ps.stable.begin(p.first)
		ps.guards.invalidate(id, epoch)
	}
	if b.BaseSequence() >= 0 {
		x := batchMetadata{b.BaseSequence(), b.LastSequence(), b.BaseOffset(), b.LastOffset(), -1}
		if b.LogAppendTime() {
			x.appendTime = b.MaxTimestamp()
		}
		p.add(x)
	}
	return a, false
}

// recordMarker ends the producer's transaction, whether it is open in this log or only has a verification guard.
func (ps *producers) recordMarker(p *producer, b incomingBatch) (a AbortedTransaction, aborts bool) {
	m, ok := b.Marker()
	if !ok {
		return a, false
	}
	ended := m.Epoch
	if b.version >= metadata.TV2 {
		ended-- // the marker carries the next transaction's epoch, whose guard may exist already and must stay
	}
	ps.guards.invalidate(m.ID, ended)
	p.coordinatorEpoch, p.marker, ps.stable.markersEnd = m.CoordinatorEpoch, b.BaseOffset(), b.NextOffset()
	if !p.inTransaction() {
		return a, false
	}
	a = AbortedTransaction{ProducerID: m.ID, FirstOffset: p.first, Marker: p.marker, Decided: ps.stable.end(p.first, p.marker)}
	p.first = none
	return a, !m.Commit
}

func (ps *producers) put(id int64, p *producer) {
	if ps.byID == nil {
		ps.byID = map[int64]*producer{}
	}
	ps.byID[id] = p
}

// add makes x the newest batch.
func (p *producer) add(x batchMetadata) {
	p.batches[p.n%batchesPerProducer] = x
	p.n++
}

// mayHaveWrittenFrom reports whether the producer may have written at or above offset.
func (p *producer) mayHaveWrittenFrom(offset int64) bool {
	return p.n == 0 || max(p.newest().endOffset, p.first, p.marker) >= offset
}

// anyReaches reports whether a truncation to offset changes the state of any producer, including one that
// has expired since its marker.
func (ps *producers) anyReaches(offset int64) bool {
	for _, p := range ps.byID {
		if p.mayHaveWrittenFrom(offset) {
			return true
		}
	}
	return ps.stable.markersEnd > offset
}

// truncate replaces the state of the producers that may have written at or above end with their state in rebuilt,
// which comes from the log below end. Others are unchanged. A transaction that lost its marker is open again.
func (ps *producers) truncate(end int64, rebuilt producers) {
	ps.recent = recentProducer{}
	for id, p := range ps.byID {
		if !p.mayHaveWrittenFrom(end) {
			continue
		}
		if before := rebuilt.byID[id]; before != nil {
			ps.byID[id] = before
		} else {
			delete(ps.byID, id)
		}
	}
	for id, p := range rebuilt.byID {
		if p.inTransaction() {
			ps.put(id, p)
		}
	}
	was := ps.stable
	ps.stable = stableOffsetTracker{open: firstOffsets(ps.byID), unreplicated: was.unreplicated[:was.countMarkersBelow(end)], markersEnd: min(was.markersEnd, end)}
}

// addUnknown adds those of others that are not known yet. The log no longer has their records, so their
// transactions are not treated as open.
func (ps *producers) addUnknown(others map[int64]*producer) {
	for id, p := range others {
		if ps.byID[id] == nil {
			p.first = none
			ps.put(id, p)
		}
	}
}

// sweep removes producers that have not written for longer than expiration, unless it did so recently. It uses
// the records' timestamps, as Kafka does. A producer with an open transaction is kept.
func (ps *producers) sweep(now time.Time, expiration time.Duration) {
	if now.Sub(ps.lastSweep) >= min(sweepEvery, expiration) {
		ps.expire(now, expiration)
	}
}

// expire is like sweep, but runs regardless of when it last ran.
func (ps *producers) expire(now time.Time, expiration time.Duration) {
	ps.lastSweep, ps.recent = now, recentProducer{}
	ps.guards.expire(now)
	deadline := now.UnixMilli() - expiration.Milliseconds()
	for id, p := range ps.byID {
		if p.last <= deadline && !p.inTransaction() {
			delete(ps.byID, id)
		}
	}
}

// batchesToKeep returns the last offsets of the batches that compaction must keep to preserve producer state:
// each producer's newest batch; its newest batch below committed, which becomes the newest if the
// uncommitted ones are lost; and its newest marker, which has its epochs. unsettled lists the producers for
// which this is not enough, because uncommitted batches or markers have displaced the committed ones in memory.
func (ps *producers) batchesToKeep(committed int64) (keep, unsettled map[int64]bool) {
	keep, unsettled = make(map[int64]bool, len(ps.byID)), map[int64]bool{}
	for id, p := range ps.byID {
		oldest := max(0, p.n-batchesPerProducer)
		if p.marker >= committed || p.n > 0 && p.batches[oldest%batchesPerProducer].endOffset >= committed {
			unsettled[id] = true
		}
		if p.marker != none {
			keep[p.marker] = true
		}
		for i := p.n - 1; i >= oldest; i-- {
			end := p.batches[i%batchesPerProducer].endOffset
			if i == p.n-1 || end < committed {
				keep[end] = true
			}
			if end < committed {
				break
			}
		}
	}
	return keep, unsettled
}
