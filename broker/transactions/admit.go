package transactions

// A transactional batch that never gets a marker blocks read_committed consumers forever. So a leader appends
// the first batch of a transaction only if the transaction coordinator knows that the partition is part of it
// (KIP-890). With transaction version 1 (TV1) the leader only verifies this; with TV2 it adds the partition.
//
// The response may be stale when it arrives. Therefore the leader first takes a verification guard
// (replication.VerificationGuard) from the log, which any marker of that producer invalidates.

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
	"github.com/brokersim/brokersim/wire"
)

// verifyTimeout bounds a verification request. It is longer than the transaction coordinator waits for its replicas.
const verifyTimeout = shards.CommitTimeout + time.Second

// A Verification checks one transactional batch for a partition that this broker leads.
type Verification struct {
	Replica  *replication.Replica
	Sequence int32 // of the batch's first record; -1 if it has none

	// Admit sets one of these. Ticket is the verification guard (KIP-890) to append the batch with, and Err is the
	// error for the producer.
	Ticket replication.VerificationGuard
	Err    error
}

// Admit fills in the result of each Verification. It sends one request to the transaction coordinator, or none if
// the transaction is already open in all of these partitions.
func (t *Transactions) Admit(id string, p metadata.Producer, v metadata.TransactionVersion, batches []Verification) {
	var first []*Verification
	now := time.Now()
	for i := range batches {
		a := &batches[i]
		if v < metadata.TV2 && !t.cfg.Config().TransactionVerification {
			a.Ticket = replication.SkipVerification
			continue
		}
		var none replication.VerificationGuard
		if a.Ticket, a.Err = a.Replica.GuardFor(p, a.Sequence, v, now); a.Err == nil && a.Ticket != none {
			first = append(first, a)
		}
	}
	if len(first) == 0 {
		return
	}
	errs, err := t.askCoordinator(id, p, v, first)
	for i, a := range first {
		if err != nil {
			a.Err = producerError(err, id, v)
		} else {
			a.Err = producerError(errs[i], id, v)
		}
	}
}

// AdmitOne is Admit for one batch without a sequence number.
func (t *Transactions) AdmitOne(id string, p metadata.Producer, v metadata.TransactionVersion, r *replication.Replica) (replication.VerificationGuard, error) {
	one := []Verification{{Replica: r, Sequence: -1}}
	t.Admit(id, p, v, one)
	return one[0].Ticket, one[0].Err
}

// askCoordinator returns the transaction coordinator's result for each partition.
func (t *Transactions) askCoordinator(id string, p metadata.Producer, v metadata.TransactionVersion, about []*Verification) (errs []error, err error) {
	broker, ok := shards.CoordinatorOf(t.cfg.Image(), metadata.TransactionsTopic, id)
	if !ok {
		return nil, metadata.ErrCoordinatorNotAvailable
	}
	tx := kmsg.AddPartitionsToTxnRequestTransaction{TransactionalID: id, ProducerID: p.ID, ProducerEpoch: p.Epoch, VerifyOnly: v < metadata.TV2}
	for _, a := range about {
		topic := kmsg.AddPartitionsToTxnRequestTransactionTopic{Topic: a.Replica.Topic(), Partitions: []int32{a.Replica.ID().Partition}}
		wire.PutExpectedTopic(&topic.UnknownTags, wire.ExpectedTopic{Topic: a.Replica.ID().Topic, LeaderEpoch: replication.AnyEpoch})
		tx.Topics = append(tx.Topics, topic)
	}
	resp, err := t.peers.Do(broker, &kmsg.AddPartitionsToTxnRequest{Version: 5, Transactions: []kmsg.AddPartitionsToTxnRequestTransaction{tx}}, verifyTimeout)
	if err != nil {
		return nil, err
	}
	for _, tx := range resp.(*kmsg.AddPartitionsToTxnResponse).Transactions {
		for _, topic := range tx.Topics {
			for _, p := range topic.Partitions {
				errs = append(errs, wire.Err(p.ErrorCode))
			}
		}
	}
	if len(errs) != len(about) {
		return nil, fmt.Errorf("the response has the wrong number of partitions: %d instead of %d", len(errs), len(about))
	}
	return errs, nil
}

// producerError translates an error from the transaction coordinator, or a failure to reach it, into an error that
// producers expect from a partition's leader. All producers retry after NOT_ENOUGH_REPLICAS.
func producerError(err error, id string, v metadata.TransactionVersion) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, metadata.ErrProducerFenced):
		return fmt.Errorf("%w: transactional id %q has another one: its transaction timed out, or another producer has the id", metadata.ErrInvalidProducerEpoch, id)
	case errors.Is(err, metadata.ErrTransactionAbortable):
		return fmt.Errorf("%w: the partition was not added to an open transaction of %q", err, id)
	case errors.Is(err, metadata.ErrMessageTooLarge):
		return fmt.Errorf("%w: the partitions of the transaction of %q do not fit into a batch of %s", err, id, metadata.TransactionsTopic)
	case errors.Is(err, metadata.ErrInvalidProducerIDMapping), errors.Is(err, metadata.ErrInvalidRequest),
		errors.Is(err, metadata.ErrConcurrentTransactions) && v >= metadata.TV2:
		return fmt.Errorf("%w: reported by the transaction coordinator of %q", err, id)
	}
	// Not %w: the error code would be mistaken for an error of this partition.
	return fmt.Errorf("%w: the transaction coordinator of %q cannot confirm the transaction: %s", metadata.ErrNotEnoughReplicas, id, err.Error())
}
