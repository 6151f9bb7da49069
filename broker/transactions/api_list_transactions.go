package transactions

// ListTransactions (key 66), versions 0 to 2: the ids of this broker, by state and producer id. While one
// shard is being loaded, nothing is listed.
//
// Versions: 1 only those begun so long ago (KIP-994); 2 only ids that match a pattern as a whole
// (KIP-1152).

import (
	"regexp"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/transaction"
)

// ListTransactions lists the ids that pass all filters.
func (t *Transactions) ListTransactions(req *kmsg.ListTransactionsRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.ListTransactionsResponse)
	ready, all := t.shards.Ready()
	passes, err := filterOf(req, time.Now())
	switch {
	case !all:
		resp.ErrorCode = kerr.CoordinatorLoadInProgress.Code
		return resp
	case err != nil:
		resp.ErrorCode = kerr.InvalidRegularExpression.Code
		return resp
	}
	for _, name := range req.StateFilters {
		if !transaction.NamesState(name) {
			resp.UnknownStateFilters = append(resp.UnknownStateFilters, name)
		}
	}
	for _, s := range ready {
		for _, e := range s.all() {
			if passes(e) {
				resp.TransactionStates = append(resp.TransactionStates, kmsg.ListTransactionsResponseTransactionState{
					TransactionalID: e.ID, ProducerID: e.Producer.ID, TransactionState: e.State.String(),
				})
			}
		}
	}
	return resp
}

func filterOf(req *kmsg.ListTransactionsRequest, now time.Time) (passes func(transaction.Entry) bool, err error) {
	var pattern *regexp.Regexp
	if p := req.TransactionalIDPattern; p != nil && *p != "" {
		if pattern, err = regexp.Compile(*p); err != nil {
			return nil, err
		}
		pattern.Longest()
	}
	state, producer := among(req.StateFilters), among(req.ProducerIDFilters)
	return func(e transaction.Entry) bool {
		return state(e.State.String()) && producer(e.Producer.ID) &&
			(req.DurationFilterMillis < 0 || now.UnixMilli()-e.StartMillis() > req.DurationFilterMillis) &&
			(pattern == nil || pattern.FindString(e.ID) == e.ID)
	}, nil
}

// among returns a filter that lets these values pass, or all if there are none.
func among[T comparable](values []T) func(T) bool {
	set := map[T]bool{}
	for _, v := range values {
		set[v] = true
	}
	return func(v T) bool { return len(set) == 0 || set[v] }
}
