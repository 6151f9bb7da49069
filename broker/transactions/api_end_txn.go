package transactions

// EndTxn (key 26), versions 0 to 5: commits or aborts. The answer comes when the decision is committed,
// before any marker is written. So a reader may not see the records yet, but will.
//
// Versions: 2 PRODUCER_FENCED; 3 flexible; 4 TRANSACTION_ABORTABLE; 5 TV2: the answer has the id and
// epoch for the next transaction.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/transaction"
	"github.com/brokersim/brokersim/wire"
)

// EndTxn decides a transaction.
func (t *Transactions) EndTxn(ctx context.Context, req *kmsg.EndTxnRequest) kmsg.Response {
	v, patience := wire.TransactionVersion(req), t.clientsWait()
	if v < metadata.TV2 {
		patience = 0 // a repeated request that lingers could end the next transaction
	}
	e, err := t.decide(ctx, req.TransactionalID, patience, func(e transaction.Entry, at transaction.Moment) (transaction.Step, error) {
		return e.End(metadata.Producer{ID: req.ProducerID, Epoch: req.ProducerEpoch}, req.Commit, v, at)
	})
	next := metadata.NoProducer
	if err == nil {
		next = e.Successor()
	}
	resp := req.ResponseKind().(*kmsg.EndTxnResponse)
	resp.ErrorCode, resp.ProducerID, resp.ProducerEpoch = code(err, req.Version >= 2), next.ID, next.Epoch
	return resp
}
