package broker

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/wire"
)

// listTransactions passes the request to the transaction coordinator, and emits an event if that rejects the pattern.
func (b *Broker) listTransactions(_ context.Context, r *wire.Request, req *kmsg.ListTransactionsRequest) wire.Reply {
	resp, badPattern := b.transactions.List(req)
	if badPattern != nil {
		b.Refused(r.Conn, wire.Rejection{ClientID: r.ClientID, What: "ListTransactions with this pattern", Why: badPattern.Error()})
	}
	return wire.Reply{Response: resp}
}
