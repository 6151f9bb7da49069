package transactions

// ListTransactions (key 66), versions 0 to 2, lists the transactional ids that this broker coordinates, filtered
// by state and producer id. While any shard is loading, nothing is listed.
//
// Versions: 1 a filter by minimum duration (KIP-994); 2 only ids that match a pattern as a whole
// (KIP-1152).

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/transaction"
)

// ListTransactions lists the ids that pass all filters.
func (t *Transactions) ListTransactions(req *kmsg.ListTransactionsRequest) kmsg.Response {
	resp, _ := t.List(req)
	return resp
}

// List is like ListTransactions, but also returns why a pattern is rejected, for which the response has no field.
func (t *Transactions) List(req *kmsg.ListTransactionsRequest) (_ kmsg.Response, badPattern error) {
	resp := req.ResponseKind().(*kmsg.ListTransactionsResponse)
	ready, all := t.shards.Ready()
	if !all {
		resp.ErrorCode = kerr.CoordinatorLoadInProgress.Code
		return resp, nil
	}
	passes, err := filterOf(req, time.Now())
	if err != nil {
		resp.ErrorCode = kerr.InvalidRegularExpression.Code
		return resp, err
	}
	for _, name := range req.StateFilters {
		if !transaction.IsStateName(name) {
			resp.UnknownStateFilters = append(resp.UnknownStateFilters, name)
		}
	}
	for _, s := range ready {
		for _, e := range s.allEntries() {
			if passes(e) {
				resp.TransactionStates = append(resp.TransactionStates, kmsg.ListTransactionsResponseTransactionState{
					TransactionalID: e.ID, ProducerID: e.Producer.ID, TransactionState: e.State.String(),
				})
			}
		}
	}
	return resp, nil
}

func filterOf(req *kmsg.ListTransactionsRequest, now time.Time) (passes func(transaction.Entry) bool, err error) {
	pattern, err := compilePattern(req.TransactionalIDPattern)
	if err != nil {
		return nil, err
	}
	state, producer := anyOf(req.StateFilters), anyOf(req.ProducerIDFilters)
	return func(e transaction.Entry) bool {
		return state(e.State.String()) && producer(e.Producer.ID) &&
			(req.DurationFilterMillis < 0 || now.UnixMilli()-e.StartMillis() > req.DurationFilterMillis) &&
			(pattern == nil || pattern.FindString(e.ID) == e.ID)
	}, nil
}

// anyOf returns a filter that matches the given values, or every value if there are none.
func anyOf[T comparable](values []T) func(T) bool {
	set := map[T]bool{}
	for _, v := range values {
		set[v] = true
	}
	return func(v T) bool { return len(set) == 0 || set[v] }
}
