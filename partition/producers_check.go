package partition

import (
	"fmt"
	"math"
	"time"

	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
)

// An offer is a batch that is to be appended, with what a leader knows of it beside its bytes.
type offer struct {
	record.Batch
	ticket  Ticket                      // of a transaction's first batch
	version metadata.TransactionVersion // of a marker
}

// check reports whether a leader may append a batch. duplicate is the batch that it repeats, if any.
// Followers and recovery check nothing.
func (s *producers) check(b offer) (duplicate *sent, err error) {
	if b.ProducerID() < 0 {
		return nil, nil
	}
	p := s.get(b.ProducerID())
	if p.fences(b.ProducerEpoch()) {
		return nil, metadata.ErrInvalidProducerEpoch
	}
	if m, ok := b.Marker(); ok {
		m.Version = b.version
		return nil, p.checkMarker(m)
	}
	if x := p.sentAt(b.ProducerEpoch(), b.BaseSequence()); x != nil && x.last == b.LastSequence() {
		return x, nil
	}
	switch {
	case !b.Transactional() && p.inTransaction():
		return nil, fmt.Errorf("%w: the batch is not transactional, and its producer has an open transaction", metadata.ErrInvalidTxnState)
	case b.Transactional() && !p.openIn(b.ProducerEpoch()) && !s.tickets.admit(b.Producer(), b.ticket):
		return nil, fmt.Errorf("%w: the batch belongs to no open transaction", metadata.ErrInvalidTxnState)
	case b.BaseSequence() >= 0 && !p.expects(b) && guard.Dedupe.Holds():
		return nil, metadata.ErrOutOfOrderSequenceNumber
	}
	return nil, nil
}

// ticketFor is Log.TicketFor.
func (s *producers) ticketFor(who metadata.Producer, sequence int32, v metadata.TransactionVersion, now time.Time) (Ticket, error) {
	switch p := s.byID[who.ID]; {
	case p.fences(who.Epoch):
		return Ticket{}, metadata.ErrInvalidProducerEpoch
	case p.openIn(who.Epoch), p.sentAt(who.Epoch, sequence) != nil:
		return Ticket{}, nil
	case v >= metadata.TV2, sequence < 0:
		sequence = 0 // each transaction has an epoch of its own, and so begins there
	}
	return s.tickets.issue(who, sequence, now), nil
}

// In the methods below, p is nil if the log does not know the producer.

func (p *producer) fences(epoch int16) bool { return p != nil && epoch < p.epoch }

func (p *producer) inTransaction() bool { return p != nil && p.first != none }

func (p *producer) openIn(epoch int16) bool { return p.inTransaction() && p.epoch == epoch }

// sentAt returns the newest remembered batch that begins with a sequence number, or nil.
func (p *producer) sentAt(epoch int16, sequence int32) *sent {
	if p == nil || p.epoch != epoch || !guard.Dedupe.Holds() {
		return nil
	}
	for i := p.n - 1; i >= max(0, p.n-remembered); i-- {
		if x := &p.ring[i%remembered]; x.first == sequence {
			return x
		}
	}
	return nil
}

// expects reports whether a batch is the next in its producer's sequence. An unknown producer may have
// expired, and goes on anywhere. But it must not overtake a batch of its own that has asked for the
// ticket too, which would be refused for ever.
func (p *producer) expects(b offer) bool {
	switch {
	case p == nil:
		return b.ticket.issued == nil || b.BaseSequence() <= b.ticket.issued.lowest
	case b.ProducerEpoch() > p.epoch, p.n == 0:
		return b.BaseSequence() == 0
	}
	return b.BaseSequence() == record.AddSequence(p.newest().last, 1)
}

// checkMarker reports whether a marker may be appended whose epoch is not fenced. One that finds no open
// transaction is accepted: it may be sent again because its answer was lost.
func (p *producer) checkMarker(m metadata.Marker) error {
	switch {
	case m.Version >= metadata.TV2 && p.openIn(m.Epoch) && m.Epoch < math.MaxInt16 && guard.MarkerEpoch.Holds():
		return fmt.Errorf("%w: the marker is that of the transaction before the open one", metadata.ErrInvalidProducerEpoch)
	case p != nil && m.CoordinatorEpoch < p.coordinatorEpoch && guard.CoordinatorEpoch.Holds():
		return fmt.Errorf("%w: coordinator epoch %d after %d", metadata.ErrTransactionCoordinatorFenced, m.CoordinatorEpoch, p.coordinatorEpoch)
	}
	return nil
}
