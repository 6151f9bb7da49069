package answers

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/partition/batchtest"
)

// The groups for which transactions commit offsets: one without members, and one with.
const offsetsGroup, membersGroup = "in transactions", "members in transactions"

// isolation returns the cases about the visibility of a transaction's records and offsets to other clients.
func isolation() []Case { return append(isolatedRecords(), isolatedOffsets()...) }

func isolatedRecords() []Case {
	const name = "isolated"
	const x transactionalID = name
	const later = batchtest.Timestamp + 1000
	plain := func(at int64) kmsg.Request {
		return produceRequest(name, batchtest.Spec{Records: []batchtest.Record{{Value: []byte("a"), Timestamp: at}}}.Bytes())
	}
	list := func(at int64) kmsg.Request {
		req := listOffsets(name, 0, at)
		req.IsolationLevel = 1
		return req
	}
	oneBatch := readCommitted(x, 1)
	oneBatch.Topics[0].Partitions[0].PartitionMaxBytes = 1
	return []Case{
		{Name: "fetch before an open transaction, committed and not", Given: x.starts(plain(batchtest.Timestamp), x.write(tv2, 0, 0), plain(later)),
			Ask: requests(readCommitted(x, 0), fetchRequest(name, 0, -1))},
		{Name: "fetch at the last stable offset", Timed: true, Ask: requests(readCommitted(x, 1))},
		{Name: "fetch beyond the last stable offset", Timed: true, Ask: requests(readCommitted(x, 2))},
		{Name: "ListOffsets of the end, committed and not", Ask: requests(list(-1), listOffsets(name, 0, -1))},
		{Name: "ListOffsets of times before and after the last stable offset, and of the largest", Ask: requests(list(batchtest.Timestamp), list(later), list(-3))},
		{Name: "fetch an aborted transaction, committed and not", Given: requests(x.abort(tv2, 0)), Ask: requests(readCommitted(x, 0), fetchRequest(name, 0, -1), list(-1))},
		{Name: "fetch from within an aborted transaction, from its marker, and from after it", Given: requests(x.write(tv2, 1, 0), x.commit(tv2, 1)),
			Ask: requests(readCommitted(x, 2), readCommitted(x, 3), readCommitted(x, 4))},
		{Name: "fetch two aborted transactions", Given: requests(x.write(tv2, 2, 0), x.abort(tv2, 2)), Ask: requests(readCommitted(x, 0))},
		{Name: "fetch one batch of two aborted transactions", Ask: requests(oneBatch)},
		{Name: "fetch an aborted transaction without records", Given: requests(x.add(3), x.abort(tv1, 3)), Ask: requests(readCommitted(x, 8))},
	}
}

func isolatedOffsets() []Case {
	const name = "positions"
	const x transactionalID = name
	type request = kmsg.TxnOffsetCommitRequest
	stable := func(topics ...string) kmsg.Request {
		req := offsetFetchRequest(offsetsGroup, topics...)
		req.RequireStable = true
		return req
	}
	by := func(group, member string, generation int32) kmsg.Request {
		return x.offset(tv2, 4, 9, func(r *request) { r.Group, r.MemberID, r.Generation = group, member, generation })
	}
	return []Case{
		{Name: "TV1: TxnOffsetCommit without AddOffsetsToTxn", Given: x.starts(x.init()), Ask: requests(x.offset(tv1, 1, 5), version(3, x.offset(tv1, 1, 5)))},
		{Name: "TV1: AddOffsetsToTxn with a wrong epoch, another producer id, an id that nobody knows",
			Ask: requests(x.addOffsets(0, offsetsGroup), version(1, x.addOffsets(0, offsetsGroup)), withOtherProducerID(x.addOffsets(1, offsetsGroup)), unknown.addOffsets(0, offsetsGroup))},
		{Name: "TV1: offsets in a transaction", Ask: requests(x.addOffsets(1, offsetsGroup), x.offset(tv1, 1, 5), x.describe())},
		{Name: "OffsetFetch of a first offset that is pending", Ask: requests(stable(name), offsetFetchRequest(offsetsGroup, name))},
		{Name: "OffsetFetch of everything, while a first offset is pending", Ask: requests(stable())},
		{Name: "OffsetFetch after the commit", Given: requests(x.commit(tv1, 1)), Ask: requests(stable(name))},
		{Name: "TV2: TxnOffsetCommit adds the partition", Ask: requests(x.offset(tv2, 1, 6), x.describe())},
		{Name: "OffsetFetch of an offset that is about to be replaced", Ask: requests(stable(name), stable(), offsetFetchRequest(offsetsGroup, name))},
		{Name: "OffsetFetch after the abort", Given: requests(x.abort(tv2, 1)), Ask: requests(stable(name))},
		{Name: "a plain commit overtakes a pending one", Given: requests(x.offset(tv2, 2, 7), commit(offsetsGroup, name, "", nil)), Ask: requests(stable(name), x.commit(tv2, 2), stable(name))},
		{Name: "a group is deleted while an offset is pending", Given: requests(x.offset(tv2, 3, 8)), Ask: requests(deleteGroup(offsetsGroup), x.commit(tv2, 3), stable(name))},
		{Name: "TxnOffsetCommit with an old epoch, another producer id, an id that nobody knows", Ask: requests(x.offset(tv2, 3, 9), withOtherProducerID(x.offset(tv2, 4, 9)), unknown.offset(tv2, 4, 9))},
		{Name: "TxnOffsetCommit to a topic that does not exist", Ask: requests(x.offset(tv2, 4, 9, func(r *request) { r.Topics[0].Topic = "nothing" }))},
		{Name: "TxnOffsetCommit with a note that is too long", Ask: requests(x.offset(tv2, 4, 9, func(r *request) { r.Topics[0].Partitions[0].Metadata = new(strings.Repeat("n", 4097)) }))},
		{Name: "TxnOffsetCommit without a group", Ask: requests(by("", "", -1))},
		{Name: "TxnOffsetCommit of a member of a group that does not exist", Ask: requests(by("nothing", "nobody", 1))},
		{Name: "TxnOffsetCommit of a member, during a rebalance", Given: requests(join(membersGroup, "", func(r *kmsg.JoinGroupRequest) { r.Version = 3 })), Ask: requests(by(membersGroup, thisMember, 1))},
		{Name: "TxnOffsetCommit of another generation, and of a member that nobody knows", Given: requests(syncGroup(membersGroup, thisMember, 1)),
			Ask: requests(by(membersGroup, thisMember, 7), by(membersGroup, "nobody", 1))},
		{Name: "TxnOffsetCommit by one who is no member, while the group has members", Ask: requests(by(membersGroup, "", -1), x.abort(tv2, 4))},
	}
}

// readCommitted returns a read_committed fetch of the partition that x writes to.
func readCommitted(x transactionalID, at int64) *kmsg.FetchRequest {
	req := fetchRequest(string(x), at, -1)
	req.IsolationLevel = 1
	return req
}
