package answers

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/partition/batchtest"
)

// transactions returns the cases for the requests of a transactional producer.
func transactions() []Case {
	return slices.Concat(initProducerIDCases(), withTV1(), withTV2(), badBatches(), abortedByTheBroker())
}

// unknown is a transactional id that is never initialised. Its topic exists.
const unknown transactionalID = "unknown"

func initProducerIDCases() []Case {
	const x, expired transactionalID = "init", "expired"
	idempotent := version(5, kmsg.NewPtrInitProducerIDRequest()) // uses up producer id 0, which would not be rendered
	return []Case{
		{Name: "FindCoordinator of a transaction", Given: requests(idempotent), Ask: requests(findCoordinator(1, "first"))},
		{Name: "InitProducerID of a new id, and again", Given: requests(findCoordinator(1, "first"), transactionalID("first").init()), Ask: requests(x.init(), x.describe(), x.init())},
		{Name: "InitProducerID with its epoch, and its retry", Ask: requests(x.initAs(thisProducer, 1), x.initAs(thisProducer, 1))},
		{Name: "InitProducerID with a wrong epoch", Ask: requests(x.initAs(thisProducer, 0), x.initAs(thisProducer, 9), version(3, x.initAs(thisProducer, 0)))},
		{Name: "InitProducerID with another producer id", Ask: requests(x.initAs(otherProducer, 2))},
		{Name: "InitProducerID with only one of producer id and epoch", Ask: requests(x.initAs(thisProducer, -1), x.initAs(-1, 2))},
		{Name: "InitProducerID with an empty id", Ask: requests(transactionalID("").init())},
		{Name: "InitProducerID with timeouts of -1, 0, more than the maximum, and the maximum",
			Ask: requests(x.initWithTimeout(-1), x.initWithTimeout(0), x.initWithTimeout(900_001), x.initWithTimeout(900_000), x.describe())},
		{Name: "InitProducerID with an epoch, of an id that nobody knows", Ask: requests(expired.initAs(otherProducer, 7))},
		{Name: "produce to the transactions topic", Ask: requests(produceRequest("__transaction_state", batchtest.NewBatch("a")))},
	}
}

func withTV1() []Case {
	const x, empty transactionalID = "tv1", ""
	return []Case{
		{Name: "TV1: commit and abort without a begin", Given: x.starts(x.init()), Ask: requests(x.commit(tv1, 1), x.abort(tv1, 1))},
		{Name: "TV1: produce to a partition that was not added", Ask: requests(x.write(tv1, 1, 0), version(10, x.write(tv1, 1, 0)), x.verify(1))},
		{Name: "TV1: add with a wrong epoch", Ask: requests(x.add(0), x.add(2), version(1, x.add(0)))},
		{Name: "TV1: add with another producer id", Ask: requests(withOtherProducerID(x.add(1)))},
		{Name: "TV1: add a topic that does not exist", Ask: requests(x.add(1, "nothing"), x.describe())},
		{Name: "TV1: an id that nobody knows", Given: topic(string(unknown)), Ask: requests(unknown.add(0), unknown.write(tv1, 0, 0), unknown.commit(tv1, 0))},
		{Name: "TV1: an empty id", Ask: requests(empty.addOffsets(0, offsetsGroup), empty.commit(tv1, 0))},
		{Name: "TV1: add, twice", Ask: requests(x.add(1), x.add(1), x.describe())},
		{Name: "TV1: verify, with the right epoch and a wrong one", Ask: requests(x.verify(1), x.verify(0))},
		{Name: "TV1: produce", Ask: requests(x.write(tv1, 1, 0), x.write(tv1, 1, 1), x.producers())},
		{Name: "TV1: produce with a wrong epoch", Ask: requests(x.write(tv1, 0, 2), x.write(tv1, 2, 0))},
		{Name: "TV1: commit with a wrong epoch, or another producer id", Ask: requests(x.commit(tv1, 0), x.commit(tv1, 2), version(1, x.commit(tv1, 0)), withOtherProducerID(x.commit(tv1, 1)))},
		{Name: "TV1: commit", Ask: requests(x.commit(tv1, 1), x.describe(), x.producers())},
		{Name: "TV1: after a commit, the same again and an abort", Ask: requests(x.commit(tv1, 1), x.abort(tv1, 1))},
		{Name: "TV1: produce after the commit", Ask: requests(x.write(tv1, 1, 2))},
		{Name: "TV1: sequences go on in the next transaction", Ask: requests(x.add(1), x.write(tv1, 1, 2), x.write(tv1, 1, 7))},
		{Name: "TV1: abort, the same again, and a commit", Ask: requests(x.abort(tv1, 1), x.abort(tv1, 1), x.commit(tv1, 1), x.describe())},
	}
}

func withTV2() []Case {
	const x, middle transactionalID = "tv2", "middle"
	return []Case{
		{Name: "TV2: commit without a begin", Given: x.starts(x.init()), Ask: requests(x.commit(tv2, 1), x.commit(tv2, 0), x.abort(tv2, 0))},
		{Name: "TV2: abort without a begin, and its retry", Ask: requests(x.abort(tv2, 1), x.abort(tv2, 1), x.describe())},
		{Name: "TV2: an id that nobody knows", Ask: requests(unknown.write(tv2, 0, 0), unknown.commit(tv2, 0), unknown.abort(tv2, 0))},
		{Name: "TV2: begin with an old epoch, or another producer id", Ask: requests(x.write(tv2, 1, 0), withOtherProducerID(x.write(tv2, 2, 0)))},
		{Name: "TV2: produce to a topic that does not exist", Ask: requests(x.sends(tv2.produce, "nothing", inTransaction(2, 0).Bytes()), x.describe())},
		{Name: "TV2: produce adds the partition", Ask: requests(x.write(tv2, 2, 0), x.write(tv2, 2, 1), x.describe(), x.producers())},
		{Name: "TV2: end with a wrong epoch, or another producer id", Ask: requests(x.commit(tv2, 1), x.abort(tv2, 1), x.commit(tv2, 3), withOtherProducerID(x.commit(tv2, 2)))},
		{Name: "TV2: commit", Ask: requests(x.commit(tv2, 2), x.describe(), x.producers())},
		{Name: "TV2: after a commit, the same again and an abort", Ask: requests(x.commit(tv2, 2), x.abort(tv2, 2))},
		{Name: "TV2: after a commit, one with the next epoch and with an older one", Ask: requests(x.commit(tv2, 3), x.commit(tv2, 1))},
		{Name: "TV2: produce after the commit", Ask: requests(x.write(tv2, 2, 2))},
		{Name: "TV2: sequences begin anew in the next transaction", Ask: requests(x.write(tv2, 3, 2), x.write(tv2, 3, 0))},
		{Name: "TV2: a late commit of the transaction before", Ask: requests(x.commit(tv2, 2), x.describe())},
		{Name: "TV2: abort, the same again, and a commit", Ask: requests(x.abort(tv2, 3), x.abort(tv2, 3), x.commit(tv2, 3))},
		{Name: "TV2: InitProducerID of one who missed the answer to EndTxn", Ask: requests(x.initAs(thisProducer, 3), x.describe())},
		{Name: "TV2: a producer that begins in the middle", Given: middle.starts(), Ask: requests(middle.write(tv2, 0, 5), middle.abort(tv2, 0))},
	}
}

func badBatches() []Case {
	const x transactionalID = "batches"
	send := func(batch []byte) kmsg.Request { return x.sends(tv2.produce, string(x), batch) }
	marker := inTransaction(0, -1)
	marker.Control, marker.Records = true, []batchtest.Record{{Key: []byte{0, 0, 0, 1}, Value: make([]byte, 6)}}
	return []Case{
		{Name: "a commit marker from a client", Given: x.starts(x.write(tv2, 0, 0)), Ask: requests(send(marker.Bytes()))},
		{Name: "a batch of an open transaction without its transactional id", Ask: requests(version(tv2.produce, produceRequest(string(x), inTransaction(0, 1).Bytes())))},
		{Name: "a transactional batch without a sequence", Ask: requests(send(inTransaction(0, -1).Bytes()))},
		{Name: "a batch that is not transactional, in a transaction", Ask: requests(send(idempotentBatch(thisProducer, 0, 1)))},
		{Name: "a transaction goes on after bad batches", Ask: requests(x.write(tv2, 0, 1), x.commit(tv2, 0), readCommitted(x, 0))},
	}
}

func abortedByTheBroker() []Case {
	const x, self, zombie, slow transactionalID = "fenced", "self", "zombie", "slow"
	return []Case{
		{Name: "a second instance aborts the transaction of the first", Given: x.starts(x.write(tv2, 0, 0)), Ask: requests(x.init(), x.describe(), x.init(), x.producers())},
		{Name: "the first instance is refused everywhere", Ask: requests(x.write(tv1, 0, 1), x.write(tv2, 0, 1), x.add(0), x.addOffsets(0, offsetsGroup),
			x.offset(tv1, 0, 1), x.offset(tv2, 0, 1), x.commit(tv1, 0), x.commit(tv2, 0), x.abort(tv2, 0), x.initAs(thisProducer, 0))},
		{Name: "InitProducerID with its epoch, in a transaction", Given: self.starts(self.write(tv2, 0, 0)), Ask: requests(self.initAs(thisProducer, 0), self.initAs(thisProducer, 0), self.describe())},
		{Name: "InitProducerID of a zombie, in its successor's transaction", Given: zombie.starts(zombie.init(), zombie.write(tv2, 1, 0)),
			Ask: requests(zombie.initAs(thisProducer, 0), zombie.commit(tv2, 1))},
		{Name: "a transaction that has timed out", Given: slow.starts(slow.initWithTimeout(1), slow.add(1), awaited{slow.describe(), "CompleteAbort"}), Ask: requests(slow.describe(), slow.producers())},
		{Name: "TV1: after the timeout", Ask: requests(slow.write(tv1, 1, 0), slow.add(1), slow.commit(tv1, 1), slow.abort(tv1, 1))},
		{Name: "TV2: after the timeout", Ask: requests(slow.write(tv2, 1, 0), slow.commit(tv2, 1), slow.abort(tv2, 1))},
		{Name: "InitProducerID with its epoch, after the timeout", Ask: requests(slow.initAs(thisProducer, 1))},
	}
}
