package broker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/transactions"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/replication"
	"github.com/brokersim/brokersim/wire"
)

// A transactionalBatch is one of a produce request that waits to be admitted.
type transactionalBatch struct {
	record.Batch
	result int // its place in the request
}

// transactional reports whether a client's bytes claim to be records of a transaction.
func transactional(batch record.Batch) bool {
	return len(batch) >= record.HeaderSize && batch[magicAt] == 2 && batch.Transactional() && !batch.Control()
}

// appendTransactional appends those batches that the id's broker admits. The connection's next request
// waits meanwhile, so that no batch overtakes another.
func (b *Broker) appendTransactional(ctx context.Context, req *kmsg.ProduceRequest, batches []transactionalBatch, results []produced) {
	if err := checkTransactional(req, batches); err != nil {
		for _, batch := range batches {
			results[batch.result].err = err
		}
		return
	}
	admissions := make([]transactions.Admission, len(batches))
	for i, batch := range batches {
		admissions[i] = transactions.Admission{Replica: results[batch.result].replica, Sequence: batch.BaseSequence()}
	}
	b.transactions.Admit(*req.TransactionID, batches[0].Producer(), wire.TransactionVersion(req), admissions)
	now, named := time.Now(), maxNamedRecords
	for i, a := range admissions {
		switch p := &results[batches[i].result]; {
		case a.Err == nil:
			p.appended, p.err = p.replica.AppendTransactional(ctx, replication.AnyEpoch, batches[i].Batch, a.Ticket, req.Acks, now)
			named = nameFewer(p.err, named)
		case errors.Is(a.Err, metadata.ErrTransactionAbortable) && req.Version < 11:
			p.err = fmt.Errorf("%w: %w", metadata.ErrInvalidTxnState, a.Err)
		default:
			p.err = a.Err
		}
	}
}

// checkTransactional returns an error unless the batches are those of one transactional producer.
func checkTransactional(req *kmsg.ProduceRequest, batches []transactionalBatch) error {
	for _, batch := range batches {
		switch p := batch.Producer(); {
		case req.TransactionID == nil:
			return fmt.Errorf("%w: a transactional batch needs the transactional id in its request", metadata.ErrTransactionalIDAuthorizationFailed)
		case p.ID < 0 || p.Epoch < 0 || batch.BaseSequence() < 0:
			return fmt.Errorf("%w: a transactional batch needs a producer id, an epoch and a sequence number", metadata.ErrInvalidRecord)
		case p != batches[0].Producer():
			return fmt.Errorf("%w: one request has batches of %v and of %v", metadata.ErrInvalidProducerIDMapping, batches[0].Producer(), p)
		}
	}
	return nil
}
