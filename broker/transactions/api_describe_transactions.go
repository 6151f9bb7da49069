package transactions

// DescribeTransactions (key 65), version 0: what is committed about some ids of this broker. Of a prepared
// transaction it shows the partitions that still lack their marker.

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/transaction"
	"github.com/brokersim/brokersim/wire"
)

// DescribeTransactions answers for each id by itself, and once.
func (t *Transactions) DescribeTransactions(ctx context.Context, req *kmsg.DescribeTransactionsRequest) kmsg.Response {
	ctx, cancel := context.WithTimeout(ctx, markersWait) // for all shards that are being loaded
	defer cancel()
	resp := req.ResponseKind().(*kmsg.DescribeTransactionsResponse)
	seen := map[string]bool{}
	for _, id := range req.TransactionalIDs {
		if seen[id] {
			continue
		}
		seen[id] = true
		e, err := t.unfinished(ctx, id)
		a := kmsg.DescribeTransactionsResponseTransactionState{TransactionalID: id, ErrorCode: wire.Code(err)}
		if err == nil {
			a.State, a.TimeoutMillis, a.StartTimestamp = e.State.String(), int32(e.Timeout.Milliseconds()), e.StartMillis()
			a.ProducerID, a.ProducerEpoch = e.Producer.ID, e.Producer.Epoch
		}
		for first, numbers := range transaction.ByTopic(e.Partitions) {
			a.Topics = append(a.Topics, kmsg.DescribeTransactionsResponseTransactionStateTopic{Topic: first.Topic, Partitions: numbers})
		}
		resp.TransactionStates = append(resp.TransactionStates, a)
	}
	return resp
}

// unfinished returns the committed entry of an id, without the partitions that have their marker.
func (t *Transactions) unfinished(ctx context.Context, id string) (e transaction.Entry, err error) {
	s, err := t.shardOf(ctx, id)
	if err != nil {
		return e, err
	}
	marked := map[transaction.Partition]bool{}
	s.View(func(t *table) {
		e = t.committed(id)
		for _, p := range s.marked[id] {
			marked[p] = true
		}
	})
	if e.State == transaction.Dead {
		return e, metadata.ErrTransactionalIDNotFound
	}
	e.Partitions = slices.DeleteFunc(slices.Clone(e.Partitions), func(p transaction.Partition) bool { return marked[p] })
	return e, nil
}
