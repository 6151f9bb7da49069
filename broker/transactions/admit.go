package transactions

// A batch that no marker follows holds up its partition's readers for ever. So a leader takes the first
// batch of a transaction only if the id's broker knows that the partition is part of it (KIP-890). With
// TV1 the leader asks whether that is so; with TV2 it has the partition added.
//
// The answer may be old when it arrives. Therefore the leader first draws a ticket from the log, which
// any marker of that producer makes void.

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

// questionPatience is longer than the id's broker waits for its replicas.
const questionPatience = shards.CommitTimeout + time.Second

// An Admission is that of a transactional batch to a partition that this broker leads.
type Admission struct {
	Replica  *replication.Replica
	Sequence int32 // of the batch's first record; -1 if it has none

	// The outcome: what to append the batch with, or what to tell its producer.
	Ticket replication.Ticket
	Err    error
}

// Admit fills in the outcome of each admission. It asks the id's broker once, and not at all if the
// transaction is open in all of these partitions.
func (t *Transactions) Admit(id string, p metadata.Producer, v metadata.TransactionVersion, batches []Admission) {
	var first []*Admission
	now := time.Now()
	for i := range batches {
		a := &batches[i]
		if v < metadata.TV2 && !t.cfg.Config().TransactionVerification {
			a.Ticket = replication.Unverified
			continue
		}
		var none replication.Ticket
		if a.Ticket, a.Err = a.Replica.TicketFor(p, a.Sequence, v, now); a.Err == nil && a.Ticket != none {
			first = append(first, a)
		}
	}
	if len(first) == 0 {
		return
	}
	errs, err := t.ask(id, p, v, first)
	for i, a := range first {
		if err != nil {
			a.Err = forProducer(err, id, v)
		} else {
			a.Err = forProducer(errs[i], id, v)
		}
	}
}

// AdmitOne is Admit for one batch without a sequence number.
func (t *Transactions) AdmitOne(id string, p metadata.Producer, v metadata.TransactionVersion, r *replication.Replica) (replication.Ticket, error) {
	one := []Admission{{Replica: r, Sequence: -1}}
	t.Admit(id, p, v, one)
	return one[0].Ticket, one[0].Err
}

// ask returns what the id's broker says of each partition.
func (t *Transactions) ask(id string, p metadata.Producer, v metadata.TransactionVersion, about []*Admission) (errs []error, err error) {
	broker, ok := shards.BrokerOf(t.cfg.Image(), metadata.TransactionsTopic, id)
	if !ok {
		return nil, metadata.ErrCoordinatorNotAvailable
	}
	tx := kmsg.AddPartitionsToTxnRequestTransaction{TransactionalID: id, ProducerID: p.ID, ProducerEpoch: p.Epoch, VerifyOnly: v < metadata.TV2}
	for _, a := range about {
		topic := kmsg.AddPartitionsToTxnRequestTransactionTopic{Topic: a.Replica.Topic(), Partitions: []int32{a.Replica.ID().Partition}}
		wire.PutMeant(&topic.UnknownTags, wire.Meant{Topic: a.Replica.ID().Topic, LeaderEpoch: replication.AnyEpoch})
		tx.Topics = append(tx.Topics, topic)
	}
	resp, err := t.peers.do(broker, &kmsg.AddPartitionsToTxnRequest{Version: 5, Transactions: []kmsg.AddPartitionsToTxnRequestTransaction{tx}}, questionPatience)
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
		return nil, fmt.Errorf("%d answers about %d partitions", len(errs), len(about))
	}
	return errs, nil
}

// forProducer translates what the id's broker has said, or why it said nothing, into an error that
// producers know of a partition's leader. All of them try again after NOT_ENOUGH_REPLICAS.
func forProducer(err error, id string, v metadata.TransactionVersion) error {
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
		return fmt.Errorf("%w: says the broker of transactional id %q", err, id)
	}
	// Not %w: the error is not this partition's.
	return fmt.Errorf("%w: the broker of transactional id %q cannot confirm the transaction: %s", metadata.ErrNotEnoughReplicas, id, err.Error())
}
