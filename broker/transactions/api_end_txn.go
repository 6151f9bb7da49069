package transactions

// EndTxn (key 26), versions 0 to 5, commits or aborts a transaction. The response is sent when the Prepare record
// is committed, without waiting for markers. So a consumer may not see the records yet, but eventually will.
//
// Versions: 2 PRODUCER_FENCED; 3 flexible; 4 TRANSACTION_ABORTABLE; 5 TV2: the response has the producer id and
// epoch for the next transaction.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/transaction"
	"github.com/brokersim/brokersim/wire"
)

// EndTxn commits or aborts a transaction.
func (t *Transactions) EndTxn(ctx context.Context, req *kmsg.EndTxnRequest) kmsg.Response {
	v, timeout := wire.TransactionVersion(req), t.clientMarkerWait()
	if v < metadata.TV2 {
		timeout = 0 // With TV1, a retried request that waits could end the next transaction.
	}
	e, err := t.decide(ctx, req.TransactionalID, timeout, func(e transaction.Entry, at transaction.StepContext) (transaction.Step, error) {
		return e.End(metadata.Producer{ID: req.ProducerID, Epoch: req.ProducerEpoch}, req.Commit, v, at)
	})
	next := metadata.NoProducer
	if err == nil {
		next = e.Successor()
	}
	resp := req.ResponseKind().(*kmsg.EndTxnResponse)
	resp.ErrorCode, resp.ProducerID, resp.ProducerEpoch = errorCodeForClient(err, req.Version >= 2), next.ID, next.Epoch
	return resp
}
