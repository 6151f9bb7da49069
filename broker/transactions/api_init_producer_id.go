package transactions

// InitProducerId (key 22), versions 0 to 5. An idempotent producer, which is what most clients create by
// default, gets a new producer id from any broker. A transactional producer asks its transaction coordinator,
// and gets the next epoch once no transaction of an earlier epoch is open.
//
// Left out: two-phase commit (KIP-939), which Kafka has not released.
//
// Versions: 2 flexible; 3 the id and epoch that the producer has (KIP-360): an idempotent producer gets a
// new id all the same; 4 PRODUCER_FENCED; 5 TRANSACTION_ABORTABLE.

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/transaction"
)

// InitProducerID gives a producer its id and epoch.
func (t *Transactions) InitProducerID(ctx context.Context, req *kmsg.InitProducerIDRequest) kmsg.Response {
	p, err := t.initProducer(ctx, req)
	if err != nil {
		p = metadata.NoProducer
	}
	resp := req.ResponseKind().(*kmsg.InitProducerIDResponse)
	resp.ErrorCode, resp.ProducerID, resp.ProducerEpoch = errorCodeForClient(err, req.Version >= 4), p.ID, p.Epoch
	return resp
}

func (t *Transactions) initProducer(ctx context.Context, req *kmsg.InitProducerIDRequest) (p metadata.Producer, err error) {
	has := metadata.Producer{ID: req.ProducerID, Epoch: req.ProducerEpoch}
	timeout := time.Duration(req.TransactionTimeoutMillis) * time.Millisecond
	switch {
	case (has.ID < 0) != (has.Epoch < 0), req.TransactionalID != nil && *req.TransactionalID == "":
		return p, metadata.ErrInvalidRequest
	case req.TransactionalID == nil:
		p.ID, err = t.freshID(ctx)
		return p, err
	case timeout <= 0 || timeout > t.cfg.Config().TransactionMaxTimeout:
		return p, metadata.ErrInvalidTransactionTimeout
	}
	init := func(e transaction.Entry, at transaction.StepContext) (transaction.Step, error) {
		return e.Init(has, timeout, at)
	}
	wait := t.clientMarkerWait()
	e, err := t.decide(ctx, *req.TransactionalID, wait, init)
	if err == nil && e.State.Prepared() && wait > 0 { // The first step only aborted the open transaction.
		e, err = t.decide(ctx, *req.TransactionalID, wait, init)
	}
	if err == nil && e.State.Prepared() {
		err = metadata.ErrConcurrentTransactions
	}
	return e.Producer, err
}
