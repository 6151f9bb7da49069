package partition

import (
	"fmt"
	"math"
	"time"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
)

// An incomingBatch is a batch that is to be appended, with the leader's information that is not in its bytes.
type incomingBatch struct {
	record.Batch
	guard   VerificationGuard           // the verification guard, for a transaction's first batch
	version metadata.TransactionVersion // only for a marker
}

// check reports whether a leader may append a batch. duplicate is the batch that it repeats, if any.
// Followers and recovery check nothing.
func (ps *producers) check(b incomingBatch) (duplicate *batchMetadata, err error) {
	if b.ProducerID() < 0 {
		return nil, nil
	}
	p := ps.get(b.ProducerID())
	if p.fencesEpoch(b.ProducerEpoch()) {
		return nil, metadata.ErrInvalidProducerEpoch
	}
	if m, ok := b.Marker(); ok {
		m.Version = b.version
		return nil, p.checkMarker(m)
	}
	if x := p.findBatch(b.ProducerEpoch(), b.BaseSequence()); x != nil && x.last == b.LastSequence() {
		return x, nil
	}
	switch {
	case !b.Transactional() && p.inTransaction():
		return nil, fmt.Errorf("%w: the batch is not transactional, and its producer has an open transaction", metadata.ErrInvalidTxnState)
	case b.Transactional() && !p.hasOpenTransactionIn(b.ProducerEpoch()) && !ps.guards.admit(b.Producer(), b.guard):
		return nil, fmt.Errorf("%w: the batch belongs to no open transaction", metadata.ErrInvalidTxnState)
	case b.BaseSequence() >= 0 && !p.isNextInSequence(b) && guard.Dedupe.Holds():
		return nil, metadata.ErrOutOfOrderSequenceNumber
	}
	return nil, nil
}

// guardFor implements Log.GuardFor.
func (ps *producers) guardFor(who metadata.Producer, sequence int32, v metadata.TransactionVersion, now time.Time) (VerificationGuard, error) {
	switch p := ps.byID[who.ID]; {
	case p.fencesEpoch(who.Epoch):
		return VerificationGuard{}, metadata.ErrInvalidProducerEpoch
	case p.hasOpenTransactionIn(who.Epoch), p.findBatch(who.Epoch, sequence) != nil:
		return VerificationGuard{}, nil
	case v >= metadata.TV2, sequence < 0:
		sequence = 0 // each transaction has its own epoch, so its sequence numbers start at 0
	}
	return ps.guards.issue(who, sequence, now), nil
}

// In the methods below, p is nil if the log does not know the producer.

func (p *producer) fencesEpoch(epoch int16) bool { return p != nil && epoch < p.epoch }

func (p *producer) inTransaction() bool { return p != nil && p.first != none }

func (p *producer) hasOpenTransactionIn(epoch int16) bool {
	return p.inTransaction() && p.epoch == epoch
}

// findBatch returns the newest of the producer's recent batches that begins with a sequence number, or nil.
func (p *producer) findBatch(epoch int16, sequence int32) *batchMetadata {
	if p == nil || p.epoch != epoch || !guard.Dedupe.Holds() {
		return nil
	}
	for i := p.n - 1; i >= max(0, p.n-batchesPerProducer); i-- {
		if x := &p.batches[i%batchesPerProducer]; x.first == sequence {
			return x
		}
	}
	return nil
}

// isNextInSequence reports whether a batch is the next in its producer's sequence. An unknown producer may have
// expired, so it may continue at any sequence number. But its batch must not overtake an earlier one that has
// requested the same verification guard, because that earlier batch would then always be rejected.
func (p *producer) isNextInSequence(b incomingBatch) bool {
	switch {
	case p == nil:
		return b.guard.issued == nil || b.BaseSequence() <= b.guard.issued.lowestSequence
	case b.ProducerEpoch() > p.epoch, p.n == 0:
		return b.BaseSequence() == 0
	}
	return b.BaseSequence() == record.AddSequence(p.newest().last, 1)
}

// checkMarker checks whether a marker, whose producer epoch is not fenced, may be appended. A marker without an
// open transaction is accepted, because it may be a retry after a lost response.
func (p *producer) checkMarker(m metadata.Marker) error {
	switch {
	case m.Version >= metadata.TV2 && p.hasOpenTransactionIn(m.Epoch) && m.Epoch < math.MaxInt16 && guard.MarkerEpoch.Holds():
		return fmt.Errorf("%w: the marker is that of the transaction before the open one", metadata.ErrInvalidProducerEpoch)
	case p != nil && m.CoordinatorEpoch < p.coordinatorEpoch && guard.CoordinatorEpoch.Holds():
		return fmt.Errorf("%w: coordinator epoch %d after %d", metadata.ErrTransactionCoordinatorFenced, m.CoordinatorEpoch, p.coordinatorEpoch)
	}
	return nil
}
