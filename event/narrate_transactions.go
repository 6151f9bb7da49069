package event

import "fmt"

// transaction returns "transaction pricer-1", for example.
func (e Event) transaction() string { return fmt.Sprintf("transaction %v", e.get("id")) }

func (e Event) is(key string) bool {
	is, _ := e.Data[key].(bool)
	return is
}

func (e Event) partitions() string {
	if n, _ := number(e.get("partitions")); n == 1 {
		return "1 partition"
	}
	return fmt.Sprintf("%v partitions", e.get("partitions"))
}

func (e Event) outcome() string {
	if e.is("commit") {
		return "committed"
	}
	return "aborted"
}

func transactionBegun(e Event) string {
	return fmt.Sprintf("%s begins: producer %v, epoch %v", e.transaction(), e.get("producer"), e.get("epoch"))
}

func transactionPrepared(e Event) string {
	if e.is("resumed") {
		return fmt.Sprintf("%s was to be %s: %s sends its markers again, to %s", e.transaction(), e.outcome(), e.who(), e.partitions())
	}
	return fmt.Sprintf("%s is to be %s: markers go to %s", e.transaction(), e.outcome(), e.partitions())
}

func transactionEnded(e Event) string {
	return fmt.Sprintf("%s is %s in %s", e.transaction(), e.outcome(), e.partitions())
}

func transactionTimedOut(e Event) string {
	return fmt.Sprintf("%s has timed out: it was open for more than %v", e.transaction(), e.get("timeout"))
}

func producerFenced(e Event) string {
	return fmt.Sprintf("%s: producer %v, epoch %v is fenced: another one has taken its id", e.transaction(), e.get("producer"), e.get("epoch"))
}

func transactionalIDExpired(e Event) string {
	return fmt.Sprintf("transactional id %v has expired", e.get("id"))
}

func transactionsLoaded(e Event) string {
	return fmt.Sprintf("%s is the broker of %v transactional ids, %v with an open transaction (%s)", e.who(), e.get("ids"), e.get("open"), e.partition())
}
