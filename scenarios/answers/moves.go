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
		{Name: "ListPartitionReassignments while nothing moves", Given: filled(t, on{1, 2}), Ask: asked(moving(), moving(t, "nothing"))},
		{Name: "a move of nothing", Ask: asked(kmsg.NewPtrAlterPartitionAssignmentsRequest())},
		{Name: "a move of an unknown topic, and of an unknown partition", Ask: asked(move("nothing", 1), beyond, cancelMove("nothing"))},
		{Name: "a move to no broker", Ask: asked(move(t, on{}...))},
		{Name: "a move to the same broker twice", Ask: asked(move(t, 1, 1))},
		{Name: "a move to a broker that does not exist", Ask: asked(move(t, 1, 7), move(t, 1, -1))},
		{Name: "a move that may not change the number of replicas", Ask: asked(sameSize)},
		{Name: "a cancel while nothing moves", Ask: asked(cancelMove(t))},
		{Name: "a move to where the partition is", Ask: asked(version(1, move(t, 1, 2)), state(t))},
		{Name: "ElectLeaders without need", Ask: asked(elect(preferred, t), elect(unclean, t))},
		{Name: "ElectLeaders of an unknown topic", Ask: asked(elect(preferred, "nothing"))},
		{Name: "ElectLeaders of an unknown kind", Ask: asked(elect(7, t))},
	}
}

func finishedMoves() []Case {
	const t = "moved"
	diverged := read(t, 3, -1)
	diverged.Topics[0].Partitions[0].LastFetchedEpoch = 0
	return []Case{
		{Name: "a move that changes the order", Given: filled(t, on{1, 2}), Ask: asked(to(3, move(t, 2, 1)), moving(), state(t))},
		{Name: "ElectLeaders of the preferred one", Ask: asked(elect(preferred, t), state(t))},
		{Name: "produce after an election", Ask: asked(write(t, batchtest.NewBatch("c")), to(2, write(t, batchtest.NewBatch("c"))))},
		{Name: "requests in the epoch before an election", Ask: asked(to(2, read(t, 0, 0)), to(2, inEpoch(0, listOffsets(t, 0, -1))), to(2, endOf(t, 0, 0)))},
		{Name: "offsets and their epochs after an election", Ask: asked(to(2, endOf(t, 0, 1)), to(2, endOf(t, 1, 1)), to(2, listOffsets(t, 0, -2)), to(2, listOffsets(t, 0, -1)))},
		{Name: "fetch beyond the end of an epoch", Ask: asked(to(2, diverged))},
		{Name: "a move that adds a replica", Given: asked(move(t, 2, 1, 3), awaited{state(t), "ISR=[1 2 3]"}), Ask: asked(moving(), state(t), to(3, logDirs(t)))},
		{Name: "a move that drops a follower", Ask: asked(move(t, 2, 3), moving(), state(t))},
		{Name: "a broker that was dropped", Ask: asked(logDirs(t), read(t, 0, -1))},
		{Name: "a move that drops the leader", Ask: asked(move(t, 3), state(t))},
		{Name: "a move that replaces every replica", Given: asked(move(t, 1, 2), moved(t, 1, 2)), Ask: asked(state(t), write(t, batchtest.NewBatch("d")))},
		{Name: "records and epochs after the moves", Ask: asked(read(t, 0, -1), endOf(t, 0, -1), endOf(t, 1, -1), endOf(t, 2, -1), listOffsets(t, 0, -1))},
	}
}

// throttledMoves copy a partition that takes several fetches, since a throttle lets the first one pass.
func throttledMoves() []Case {
	const t, rate = "heavy", "leader.replication.throttled.rate"
	given := slices.Concat(topic(t, "leader.replication.throttled.replicas=*"), asked(alter(change(onBroker, "1", rate+"=1"))),
		slices.Repeat(asked(write(t, batchtest.NewBatch(strings.Repeat("x", 600_000)))), 5))
	return []Case{
		{Name: "a move that a throttle holds", Given: given, Ask: asked(move(t, 2), to(3, moving()), state(t))},
		{Name: "ElectLeaders of a replica that still copies", Ask: asked(elect(preferred, t))},
		{Name: "fetch in the rack of a replica that still copies", Vague: []string{"RecordBatches"}, Ask: asked(readIn("b", t, 0))},
		{Name: "a cancel of a throttled move", Ask: asked(cancelMove(t), moving(), state(t), to(2, logDirs(t)))},
		{Name: "a move whose throttle is lifted", Given: asked(move(t, 2), unset(onBroker, "1", rate), moved(t, 2)), Ask: asked(state(t), to(2, logDirs(t)))},
	}
}

// move reassigns partition 0.
func move(topic string, replicas ...int32) *kmsg.AlterPartitionAssignmentsRequest {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	req.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: replicas}}}}
	return req
}

func cancelMove(topic string) kmsg.Request { return move(topic) }

// moved waits until a topic is on these brokers and no others.
func moved(topic string, replicas ...int32) kmsg.Request {
	return awaited{state(topic), fmt.Sprint(" Replicas=", replicas)}
}

// moving lists the moves of partition 0 of these topics, or all moves.
func moving(topics ...string) kmsg.Request {
	req := kmsg.NewPtrListPartitionReassignmentsRequest()
	for _, name := range topics {
		req.Topics = append(req.Topics, kmsg.ListPartitionReassignmentsRequestTopic{Topic: name, Partitions: []int32{0}})
	}
	return req
}

func elect(kind int8, topic string) kmsg.Request {
	return &kmsg.ElectLeadersRequest{Version: 2, ElectionType: kind, TimeoutMillis: 10_000, Topics: []kmsg.ElectLeadersRequestTopic{{Topic: topic, Partitions: []int32{0}}}}
}
