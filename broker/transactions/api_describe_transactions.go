package transactions

// DescribeTransactions (key 65), version 0, returns the committed state of transactional ids that this broker
// coordinates. For a prepared transaction it lists the partitions that still lack their marker.

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/transaction"
	"github.com/brokersim/brokersim/wire"
)

// DescribeTransactions describes each transactional id separately, and ignores duplicates in the request.
func (t *Transactions) DescribeTransactions(ctx context.Context, req *kmsg.DescribeTransactionsRequest) kmsg.Response {
	ctx, cancel := context.WithTimeout(ctx, markerWaitLimit) // bounds the total wait for shards that are loading
	defer cancel()
	resp := req.ResponseKind().(*kmsg.DescribeTransactionsResponse)
	seen := map[string]bool{}
	for _, id := range req.TransactionalIDs {
		if seen[id] {
			continue
		}
		seen[id] = true
		e, err := t.entryWithPendingMarkers(ctx, id)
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

// entryWithPendingMarkers returns the committed entry of an id, without the partitions that have their marker.
func (t *Transactions) entryWithPendingMarkers(ctx context.Context, id string) (e transaction.Entry, err error) {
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
