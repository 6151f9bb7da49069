package answers

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/partition/batchtest"
)

// replicas returns the cases that compare the responses of a partition's leader, of its follower on broker 2, and of
// broker 3, which has no replica.
func replicas() []Case {
	const t, x = "copied", transactionalID("spread")
	one := batchtest.NewBatch("c")
	debugging := listOffsets(t, 0, -1)
	debugging.ReplicaID = -2
	return []Case{
		{Name: "fetch from a follower", Given: append(createFilledTopic(t, on{1, 2}), awaited{to(2, fetchRequest(t, 0, -1)), "HighWatermark=2"}), Ask: requests(to(2, fetchRequest(t, 0, 0)))},
		{Name: "fetch from a follower, in a version before racks", Ask: requests(to(2, version(10, fetchRequest(t, 0, -1))))},
		{Name: "fetch from a follower, beyond its end", Ask: requests(to(2, fetchRequest(t, 7, -1)))},
		{Name: "fetch from a follower, with a leader epoch that is to come", Ask: requests(to(2, fetchRequest(t, 0, 7)))},
		{Name: "fetch from a follower, in the leader's rack", Ask: requests(to(2, readIn("a", t, 0)))},
		{Name: "fetch from a broker without a copy", Ask: requests(to(3, fetchRequest(t, 0, -1)))},
		{Name: "fetch in the leader's rack", Ask: requests(readIn("a", t, 0))},
		{Name: "fetch in a follower's rack", Timed: true, Ask: requests(readIn("b", t, 0))},
		{Name: "fetch in a follower's rack, at the end", Timed: true, Ask: requests(readIn("b", t, 2))},
		{Name: "fetch in a follower's rack, beyond the end", Ask: requests(readIn("b", t, 7))},
		{Name: "fetch in a rack without a copy", Ask: requests(readIn("c", t, 0), readIn("nowhere", t, 0))},
		{Name: "produce to a follower", Ask: requests(to(2, produceRequest(t, one)), to(2, version(9, produceRequest(t, one))))},
		{Name: "produce to a broker without a copy", Ask: requests(to(3, produceRequest(t, one)))},
		{Name: "ListOffsets of brokers that do not lead", Ask: requests(to(2, listOffsets(t, 0, -1)), to(3, listOffsets(t, 0, -1)))},
		{Name: "ListOffsets of a follower, by a tool that debugs", Ask: requests(to(2, debugging))},
		{Name: "ListOffsets of tiers", Ask: requests(version(9, listOffsets(t, 0, -5)), version(10, listOffsets(t, 0, -4)))},
		{Name: "ListOffsets in versions before their sentinels", Ask: requests(version(6, listOffsets(t, 0, -3)), version(7, listOffsets(t, 0, -4)))},
		{Name: "DescribeProducers of brokers that do not lead", Ask: requests(to(2, describeProducers(t, 0)), to(3, describeProducers(t, 0)))},
		{Name: "OffsetForLeaderEpoch", Ask: requests(epochEndOffset(t, 0, 0), epochEndOffset(t, 7, -1), epochEndOffset(t, -1, -1))},
		{Name: "OffsetForLeaderEpoch of brokers that do not lead", Ask: requests(to(2, epochEndOffset(t, 0, -1)), to(3, epochEndOffset(t, 0, -1)))},
		{Name: "OffsetForLeaderEpoch of an unknown topic", Ask: requests(epochEndOffset("nothing", 0, -1))},
		{Name: "DescribeLogDirs of a leader and a follower", Ask: requests(logDirs(t), to(2, version(1, logDirs(t))))},
		{Name: "DescribeLogDirs of what is not there", Ask: requests(to(3, logDirs(t)), logDirs("nothing"))},
		{Name: "AlterReplicaLogDirs of what is not there", Ask: requests(to(3, moveLog("/elsewhere", t, 0)), moveLog("/elsewhere", "nothing", 0))},
		{Name: "DeleteRecords", Ask: requests(deleteRecords(t, 1), listOffsets(t, 0, -2), fetchRequest(t, 0, -1), to(2, fetchRequest(t, 0, -1)))},
		{Name: "DeleteRecords that are gone", Ask: requests(deleteRecords(t, 0))},
		{Name: "DeleteRecords beyond the end, and below 0", Ask: requests(deleteRecords(t, 7), deleteRecords(t, -2))},
		{Name: "DeleteRecords at brokers that do not lead", Ask: requests(to(2, deleteRecords(t, 1)), to(3, deleteRecords(t, 1)))},
		{Name: "DeleteRecords of an unknown topic, and of a compacted one", Ask: requests(deleteRecords("nothing", 0), deleteRecords("replaced", 0))},
		{Name: "DeleteRecords up to the high watermark", Ask: requests(deleteRecords(t, -1))},

		{Name: "a transaction on a partition of other brokers", Given: requests(createTopics(topicOnReplicas(string(x), on{2, 3}, oneSegment)), x.init()),
			Ask: requests(to(2, x.write(tv2, 0, 0)), x.describe(), x.abort(tv2, 0), to(2, readCommitted(x, 0)))},
		{Name: "an aborted transaction, from a follower", Given: requests(awaited{to(3, readCommitted(x, 0)), "LastStableOffset=2"}), Ask: requests(to(3, readCommitted(x, 0)))},
	}
}

func readIn(rack, topic string, at int64) kmsg.Request {
	req := fetchRequest(topic, at, -1)
	req.Rack = rack
	return req
}

// epochEndOffset returns an OffsetForLeaderEpoch request for partition 0.
func epochEndOffset(topic string, epoch, current int32) kmsg.Request {
	return &kmsg.OffsetForLeaderEpochRequest{Version: 4, ReplicaID: -1, Topics: []kmsg.OffsetForLeaderEpochRequestTopic{
		{Topic: topic, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{LeaderEpoch: epoch, CurrentLeaderEpoch: current}}}}}
}

func logDirs(topic string) *kmsg.DescribeLogDirsRequest {
	return &kmsg.DescribeLogDirsRequest{Version: 3, Topics: []kmsg.DescribeLogDirsRequestTopic{{Topic: topic, Partitions: []int32{0}}}}
}

func deleteRecords(topic string, before int64) kmsg.Request {
	return &kmsg.DeleteRecordsRequest{Version: 2, TimeoutMillis: 10_000, Topics: []kmsg.DeleteRecordsRequestTopic{
		{Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: before}}}}}
}
