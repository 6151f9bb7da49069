package event

import (
	"fmt"

	"github.com/brokersim/brokersim/internal/observe/payload"
)

// transaction returns "transaction pricer-1", for example.
func (e Event) transaction() string { return fmt.Sprintf("transaction %v", e.get("id")) }

func (e Event) partitions() string { return e.count("partitions", "partition", "partitions") }

func (e Event) outcome() string {
	if payload.Of[payload.Transaction](e.Data).Commit {
		return "committed"
	}
	return "aborted"
}

func transactionBegun(e Event) string {
	return fmt.Sprintf("%s begins: producer %v, epoch %v", e.transaction(), e.get("producer"), e.get("epoch"))
}

func transactionPrepared(e Event) string {
	if payload.Of[payload.Transaction](e.Data).Resumed {
		return fmt.Sprintf("%s was already being %s: %s resends its markers to %s", e.transaction(), e.outcome(), e.nodeName(), e.partitions())
	}
	return fmt.Sprintf("%s is being %s: markers go to %s", e.transaction(), e.outcome(), e.partitions())
}

func transactionEnded(e Event) string {
	return fmt.Sprintf("%s is %s in %s", e.transaction(), e.outcome(), e.partitions())
}

func transactionTimedOut(e Event) string {
	return fmt.Sprintf("%s has timed out: it was open for more than %v", e.transaction(), e.get("timeout"))
}

func producerFenced(e Event) string {
	return fmt.Sprintf("%s: producer %v, epoch %v is fenced: a newer producer has taken over the transactional id", e.transaction(), e.get("producer"), e.get("epoch"))
}

func transactionalIDExpired(e Event) string {
	return fmt.Sprintf("transactional id %v has expired", e.get("id"))
}

func transactionsLoaded(e Event) string {
	return fmt.Sprintf("%s is now transaction coordinator for %s: loaded %s, %v with an open transaction",
		e.nodeName(), e.partition(), e.count("ids", "transactional id", "transactional ids"), e.get("open"))
}
