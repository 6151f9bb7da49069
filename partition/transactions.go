package partition

import (
	"cmp"
	"slices"
	"time"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// Aborted is a transaction that was aborted.
type Aborted = segment.Aborted

// An OpenTransaction has batches in a log, and no marker.
type OpenTransaction struct {
	Producer    metadata.Producer
	FirstOffset int64 // may lie below the log start
}

// A ProducerState is what a log knows of a producer. What it does not know is -1.
type ProducerState struct {
	Producer         metadata.Producer
	LastSequence     int32 // in this epoch
	LastTimestamp    int64 // ms
	CoordinatorEpoch int32 // of its newest marker
	FirstOffset      int64 // of its open transaction
}

// TicketFor returns the ticket for a transactional batch that begins with a sequence number, or has none
// (-1). It returns the zero Ticket if nobody has to be asked, because the transaction is open here or the
// batch is a duplicate. It never waits, and fails with ErrInvalidProducerEpoch if the producer is fenced.
func (l *Log) TicketFor(p metadata.Producer, sequence int32, v metadata.TransactionVersion, now time.Time) (Ticket, error) {
	l.logEnd.mu.Lock()
	defer l.logEnd.mu.Unlock()
	t, err := l.producers.ticketFor(p, sequence, v, now)
	if err != nil {
		return Ticket{}, l.dir.refuse(err, "%s", p)
	}
	return t, nil
}

// StageMarker is Stage for a marker, to which the topic's rules for batches do not apply. It fails with
// ErrInvalidProducerEpoch or ErrTransactionCoordinatorFenced if the marker comes too late.
func (l *Log) StageMarker(m metadata.Marker, leaderEpoch int32, now time.Time) (AppendInfo, error) {
	if m.ID < 0 || m.Epoch < 0 {
		return AppendInfo{}, l.dir.refuse(metadata.ErrInvalidProducerEpoch, "a marker for %s", m.Producer)
	}
	return l.stage(offer{Batch: record.MarkerBatchOf(m, now.UnixMilli()), version: m.Version}, leaderEpoch, l.cfg.Load(), now)
}

// recordLocked tells the producers of a batch that the active segment has noted, and that nobody sees
// yet. The caller holds logEnd.mu.
func (l *Log) recordLocked(b offer, active *segment.Segment) {
	if b.Transactional() {
		l.transactional.Store(true)
	}
	if a, aborts := l.producers.record(b); aborts {
		active.NoteAborted(a)
	}
}

// LastStableOffset returns the offset below which every transaction is decided, given the high
// watermark: where the oldest one begins that has no committed marker, or the log start if that is later.
func (l *Log) LastStableOffset(committed int64) int64 {
	if !l.transactional.Load() {
		return committed
	}
	l.logEnd.mu.Lock()
	defer l.logEnd.mu.Unlock()
	return min(committed, max(l.producers.stability.lastStable(committed), l.view.start.Load()))
}

// Settle lets the log forget the transactions whose markers lie below the high watermark. They count as
// decided from then on, unless their markers are cut off. The owner calls it as markers come.
func (l *Log) Settle(committed int64) {
	if !l.transactional.Load() {
		return
	}
	l.logEnd.mu.Lock()
	defer l.logEnd.mu.Unlock()
	l.producers.stability.settle(committed)
}

// WithAborted calls read, which reads from an offset on, below the last stable offset, and returns the
// offset after what it got. WithAborted returns the aborted transactions that overlap with that. If
// retention or a compaction comes between the two, so that they might not fit, it calls read again.
func (l *Log) WithAborted(from int64, read func() (next int64)) (aborted []Aborted) {
	for {
		cuts := l.view.cuts.Load()
		next := read()
		if next <= from {
			return nil
		}
		if aborted = segment.AbortedWithin(l.view.list(), from, next); !l.view.changed(cuts) {
			return aborted
		}
	}
}

// OpenTransactions returns the transactions that are open at the log's end, oldest first. What is only
// staged counts too.
func (l *Log) OpenTransactions() (open []OpenTransaction) {
	if !l.transactional.Load() {
		return nil
	}
	for _, p := range l.Producers() {
		if p.FirstOffset != none {
			open = append(open, OpenTransaction{p.Producer, p.FirstOffset})
		}
	}
	slices.SortFunc(open, func(a, b OpenTransaction) int { return cmp.Compare(a.FirstOffset, b.FirstOffset) })
	return open
}

// Producers returns the producers that the log knows, by id. What is only staged counts too.
func (l *Log) Producers() []ProducerState {
	l.logEnd.mu.Lock()
	all := make([]ProducerState, 0, len(l.producers.byID))
	for id, p := range l.producers.byID {
		s := ProducerState{metadata.Producer{ID: id, Epoch: p.epoch}, none, p.last, p.coordinatorEpoch, p.first}
		if p.n > 0 {
			s.LastSequence = p.newest().last
		}
		all = append(all, s)
	}
	l.logEnd.mu.Unlock()
	slices.SortFunc(all, func(a, b ProducerState) int { return cmp.Compare(a.Producer.ID, b.Producer.ID) })
	return all
}
