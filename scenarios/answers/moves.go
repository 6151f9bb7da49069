package answers

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/partition/batchtest"
)

// The kinds of election.
const preferred, unclean = 0, 1

func moves() []Case { return slices.Concat(badMoves(), finishedMoves(), throttledMoves()) }

func badMoves() []Case {
	const t = "unmoved"
	beyond, sameSize := move(t, 1), version(1, move(t, 1, 2, 3))
	beyond.Topics[0].Partitions[0].Partition, sameSize.AllowReplicationFactorChange = 7, false
	return []Case{
		{Name: "ListPartitionReassignments while nothing moves", Given: createFilledTopic(t, on{1, 2}), Ask: requests(listReassignments(), listReassignments(t, "nothing"))},
		{Name: "a move of nothing", Ask: requests(kmsg.NewPtrAlterPartitionAssignmentsRequest())},
		{Name: "a move of an unknown topic, and of an unknown partition", Ask: requests(move("nothing", 1), beyond, cancelMove("nothing"))},
		{Name: "a move to no broker", Ask: requests(move(t, on{}...))},
		{Name: "a move to the same broker twice", Ask: requests(move(t, 1, 1))},
		{Name: "a move to a broker that does not exist", Ask: requests(move(t, 1, 7), move(t, 1, -1))},
		{Name: "a move that may not change the number of replicas", Ask: requests(sameSize)},
		{Name: "a cancel while nothing moves", Ask: requests(cancelMove(t))},
		{Name: "a move to where the partition is", Ask: requests(version(1, move(t, 1, 2)), state(t))},
		{Name: "ElectLeaders without need", Ask: requests(elect(preferred, t), elect(unclean, t))},
		{Name: "ElectLeaders of an unknown topic", Ask: requests(elect(preferred, "nothing"))},
		{Name: "ElectLeaders of an unknown kind", Ask: requests(elect(7, t))},
	}
}

func finishedMoves() []Case {
	const t = "moved"
	diverged := fetchRequest(t, 3, -1)
	diverged.Topics[0].Partitions[0].LastFetchedEpoch = 0
	return []Case{
		{Name: "a move that changes the order", Given: createFilledTopic(t, on{1, 2}), Ask: requests(to(3, move(t, 2, 1)), listReassignments(), state(t))},
		{Name: "ElectLeaders of the preferred one", Ask: requests(elect(preferred, t), state(t))},
		{Name: "produce after an election", Ask: requests(produceRequest(t, batchtest.NewBatch("c")), to(2, produceRequest(t, batchtest.NewBatch("c"))))},
		{Name: "requests in the epoch before an election", Ask: requests(to(2, fetchRequest(t, 0, 0)), to(2, inEpoch(0, listOffsets(t, 0, -1))), to(2, epochEndOffset(t, 0, 0)))},
		{Name: "offsets and their epochs after an election", Ask: requests(to(2, epochEndOffset(t, 0, 1)), to(2, epochEndOffset(t, 1, 1)), to(2, listOffsets(t, 0, -2)), to(2, listOffsets(t, 0, -1)))},
		{Name: "fetch beyond the end of an epoch", Ask: requests(to(2, diverged))},
		{Name: "a move that adds a replica", Given: requests(move(t, 2, 1, 3), awaited{state(t), "ISR=[1 2 3]"}), Ask: requests(listReassignments(), state(t), to(3, logDirs(t)))},
		{Name: "a move that drops a follower", Ask: requests(move(t, 2, 3), listReassignments(), state(t))},
		{Name: "a broker that was dropped", Ask: requests(logDirs(t), fetchRequest(t, 0, -1))},
		{Name: "a move that drops the leader", Ask: requests(move(t, 3), state(t))},
		{Name: "a move that replaces every replica", Given: requests(move(t, 1, 2), awaitReplicas(t, 1, 2)), Ask: requests(state(t), produceRequest(t, batchtest.NewBatch("d")))},
		{Name: "records and epochs after the moves", Ask: requests(fetchRequest(t, 0, -1), epochEndOffset(t, 0, -1), epochEndOffset(t, 1, -1), epochEndOffset(t, 2, -1), listOffsets(t, 0, -1))},
	}
}

// throttledMoves returns the cases about throttled reassignments. The partition needs several fetches to copy, because a
// throttle always lets the first fetch pass.
func throttledMoves() []Case {
	const t, rate = "heavy", "leader.replication.throttled.rate"
	given := slices.Concat(topic(t, "leader.replication.throttled.replicas=*"), requests(incrementalAlter(configChange(onBroker, "1", rate+"=1"))),
		slices.Repeat(requests(produceRequest(t, batchtest.NewBatch(strings.Repeat("x", 600_000)))), 5))
	return []Case{
		{Name: "a move that a throttle holds", Given: given, Ask: requests(move(t, 2), to(3, listReassignments()), state(t))},
		{Name: "ElectLeaders of a replica that still copies", Ask: requests(elect(preferred, t))},
		{Name: "fetch in the rack of a replica that still copies", Vague: []string{"RecordBatches"}, Ask: requests(readIn("b", t, 0))},
		{Name: "a cancel of a throttled move", Ask: requests(cancelMove(t), listReassignments(), state(t), to(2, logDirs(t)))},
		{Name: "a move whose throttle is lifted", Given: requests(move(t, 2), deleteConfigs(onBroker, "1", rate), awaitReplicas(t, 2)), Ask: requests(state(t), to(2, logDirs(t)))},
	}
}

// move reassigns partition 0.
func move(topic string, replicas ...int32) *kmsg.AlterPartitionAssignmentsRequest {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	req.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: replicas}}}}
	return req
}

func cancelMove(topic string) kmsg.Request { return move(topic) }

// awaitReplicas returns a setup request that waits until a topic has exactly these replicas.
func awaitReplicas(topic string, replicas ...int32) kmsg.Request {
	return awaited{state(topic), fmt.Sprint(" Replicas=", replicas)}
}

// listReassignments lists the reassignments of partition 0 of these topics, or all reassignments if no topic is given.
func listReassignments(topics ...string) kmsg.Request {
	req := kmsg.NewPtrListPartitionReassignmentsRequest()
	for _, name := range topics {
		req.Topics = append(req.Topics, kmsg.ListPartitionReassignmentsRequestTopic{Topic: name, Partitions: []int32{0}})
	}
	return req
}

func elect(kind int8, topic string) kmsg.Request {
	return &kmsg.ElectLeadersRequest{Version: 2, ElectionType: kind, TimeoutMillis: 10_000, Topics: []kmsg.ElectLeadersRequestTopic{{Topic: topic, Partitions: []int32{0}}}}
}
