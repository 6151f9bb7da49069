package answers

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/partition/batchtest"
)

// outage returns the cases in which broker 3 is shut down and finally unregistered.
func outage() []Case { return slices.Concat(withoutABroker(), heldMoves(), unregistered()) }

func withoutABroker() []Case {
	one := batchtest.NewBatch("c")
	return []Case{
		{Name: "partitions before the outage", Ask: requests(describePartitions(100, "led", "followed", "alone", "short", "sick")),
			Given: slices.Concat(createFilledTopic("led", on{3, 1, 2}), createFilledTopic("followed", on{1, 2, 3}), createFilledTopic("alone", on{3}),
				createFilledTopic("short", on{1, 3}, "min.insync.replicas=2"), createFilledTopic("sick", on{1, 3}))},
		{Name: "a partition whose leader is down", Stop: 3, Given: requests(awaited{describeCluster(1, true), "IsFenced=true"}, awaitReplicas("led", 3, 1, 2)),
			Ask: requests(askMetadata(false, "led"), produceRequest("led", one))},
		{Name: "a partition whose follower is down", Ask: requests(state("followed"), produceRequest("followed", one))},
		{Name: "Metadata of a partition whose only replica is down", Ask: requests(askMetadata(false, "alone"), produceRequest("alone", one))},
		{Name: "DescribeTopicPartitions of a partition whose only replica is down", Ask: requests(state("alone"))},
		{Name: "DescribeCluster with a fenced broker", Ask: requests(describeCluster(1, false), describeCluster(1, true))},
		{Name: "ListConfigResources with a fenced broker", Ask: requests(listResources(onBroker))},
		{Name: "fetch in the rack of a fenced broker", Ask: requests(readIn("c", "followed", 0))},
		{Name: "a partition below its minimum ISR", Ask: requests(state("short"), produceRequest("short", one), withAcks(1, produceRequest("short", one)), listOffsets("short", 0, -1))},
		{Name: "a minimum ISR that is lowered", Ask: requests(incrementalAlter(configChange(onTopic, "short", "min.insync.replicas=1")), state("short"), produceRequest("short", one))},
		{Name: "ElectLeaders of a fenced broker", Ask: requests(elect(preferred, "led"), elect(unclean, "alone"))},
		{Name: "CreateTopics with a fenced broker among the replicas", Ask: requests(createTopics(topicOnReplicas("limping", on{3, 1})), state("limping"))},
		{Name: "CreateTopics on a fenced broker alone", Ask: requests(createTopics(topicOnReplicas("unplaced", on{3})))},
		{Name: "CreateTopics with more replicas than brokers that run", Ask: requests(createTopics(newTopic("hopeful", 1, 3)))},
		{Name: "CreatePartitions on a fenced broker", Ask: requests(createPartitions("alone", 2, 3), createPartitions("limping", 2, 3, 2), state("limping"))},
	}
}

func heldMoves() []Case {
	held := func(name string, replicas ...int32) []kmsg.Request {
		return requests(createTopics(topicOnReplicas(name, on{1, 2})), move(name, replicas...))
	}
	return []Case{
		{Name: "a move to a fenced broker", Given: held("waiting", 1, 3), Ask: requests(listReassignments(), state("waiting"), produceRequest("waiting", batchtest.NewBatch("a")))},
		{Name: "the same move again", Ask: requests(move("waiting", 1, 3), listReassignments("waiting"))},
		{Name: "a move over one that runs", Ask: requests(move("waiting", 3), listReassignments("waiting"))},
		{Name: "a cancel of a move to a fenced broker", Ask: requests(cancelMove("waiting"), listReassignments(), state("waiting"), cancelMove("waiting"))},
		{Name: "a cancel of a move that changed the order", Given: held("reordered", 2, 3), Ask: requests(cancelMove("reordered"), state("reordered"))},
		{Name: "a move back to the old replicas", Given: held("undone", 1, 3), Ask: requests(move("undone", 1, 2), listReassignments("undone"))},
		{Name: "CreatePartitions during a move", Given: held("growing", 1, 3), Ask: requests(createPartitions("growing", 2, 1, 2))},
		{Name: "DeleteTopics during a move", Ask: requests(deleteTopics("growing", "undone"), listReassignments())},
		{Name: "a move away from a fenced broker", Ask: requests(move("followed", 1, 2), listReassignments("followed"), state("followed"))},
		{Name: "a move in which a fenced broker stays", Given: requests(move("sick", 2, 3), awaited{state("sick"), "2] "}), Ask: requests(listReassignments("sick"))},
		{Name: "a move of a partition without a leader", Ask: requests(move("alone", 1), listReassignments("alone"))},
		{Name: "a cancel of a move without a leader", Ask: requests(cancelMove("alone"))},
	}
}

func unregistered() []Case {
	return []Case{
		{Name: "UnregisterBroker", Ask: requests(unregister(3), describeCluster(1, true), state("led"))},
		{Name: "UnregisterBroker once more", Ask: requests(unregister(3))},
		{Name: "a move to a broker that was unregistered", Ask: requests(move("waiting", 1, 3))},
		{Name: "CreateTopics after a broker was unregistered", Ask: requests(createTopics(newTopic("hopeless", 1, 3), topicOnReplicas("unplaced", on{1, 3})))},
		{Name: "a move away from a broker that was unregistered", Ask: requests(move("led", 1, 2), state("led"))},
	}
}
