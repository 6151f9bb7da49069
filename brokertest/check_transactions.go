package brokertest

// UnrulyTransactions says that the test breaks transactions on purpose, as one can on Kafka: it sets
// transaction.partition.verification.enable=false, writes markers itself, or lets one of the older
// protocol arrive in the next transaction. That a transaction hangs, or ends otherwise than was decided,
// is then not reported. It may be called at any time before the test ends.
func (c *C) UnrulyTransactions() { c.unrulyTransactions.Store(true) }
