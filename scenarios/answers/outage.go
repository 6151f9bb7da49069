package answers

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/partition/batchtest"
)

// outage shuts broker 3 down, and unregisters it in the end.
func outage() []Case { return slices.Concat(withoutABroker(), heldMoves(), unregistered()) }

func withoutABroker() []Case {
	one := batchtest.NewBatch("c")
	return []Case{
		{Name: "partitions before the outage", Ask: asked(describePartitions(100, "led", "followed", "alone", "short", "sick")),
			Given: slices.Concat(filled("led", on{3, 1, 2}), filled("followed", on{1, 2, 3}), filled("alone", on{3}),
				filled("short", on{1, 3}, "min.insync.replicas=2"), filled("sick", on{1, 3}))},
		{Name: "a partition whose leader is down", Stop: 3, Given: asked(awaited{describeCluster(1, true), "IsFenced=true"}, moved("led", 3, 1, 2)),
			Ask: asked(askMetadata(false, "led"), write("led", one))},
		{Name: "a partition whose follower is down", Ask: asked(state("followed"), write("followed", one))},
		{Name: "Metadata of a partition whose only replica is down", Ask: asked(askMetadata(false, "alone"), write("alone", one))},
		{Name: "DescribeTopicPartitions of a partition whose only replica is down", Ask: asked(state("alone"))},
		{Name: "DescribeCluster with a fenced broker", Ask: asked(describeCluster(1, false), describeCluster(1, true))},
		{Name: "ListConfigResources with a fenced broker", Ask: asked(listResources(onBroker))},
		{Name: "fetch in the rack of a fenced broker", Ask: asked(readIn("c", "followed", 0))},
		{Name: "a partition below its minimum ISR", Ask: asked(state("short"), write("short", one), withAcks(1, write("short", one)), listOffsets("short", 0, -1))},
		{Name: "a minimum ISR that is lowered", Ask: asked(alter(change(onTopic, "short", "min.insync.replicas=1")), state("short"), write("short", one))},
		{Name: "ElectLeaders of a fenced broker", Ask: asked(elect(preferred, "led"), elect(unclean, "alone"))},
		{Name: "CreateTopics with a fenced broker among the replicas", Ask: asked(createTopics(placed("limping", on{3, 1})), state("limping"))},
		{Name: "CreateTopics on a fenced broker alone", Ask: asked(createTopics(placed("unplaced", on{3})))},
		{Name: "CreateTopics with more replicas than brokers that run", Ask: asked(createTopics(newTopic("hopeful", 1, 3)))},
		{Name: "CreatePartitions on a fenced broker", Ask: asked(extend("alone", 2, 3), extend("limping", 2, 3, 2), state("limping"))},
	}
}

func heldMoves() []Case {
	held := func(name string, replicas ...int32) []kmsg.Request {
		return asked(createTopics(placed(name, on{1, 2})), move(name, replicas...))
	}
	return []Case{
		{Name: "a move to a fenced broker", Given: held("waiting", 1, 3), Ask: asked(moving(), state("waiting"), write("waiting", batchtest.NewBatch("a")))},
		{Name: "the same move again", Ask: asked(move("waiting", 1, 3), moving("waiting"))},
		{Name: "a move over one that runs", Ask: asked(move("waiting", 3), moving("waiting"))},
		{Name: "a cancel of a move to a fenced broker", Ask: asked(cancelMove("waiting"), moving(), state("waiting"), cancelMove("waiting"))},
		{Name: "a cancel of a move that changed the order", Given: held("reordered", 2, 3), Ask: asked(cancelMove("reordered"), state("reordered"))},
		{Name: "a move back to the old replicas", Given: held("undone", 1, 3), Ask: asked(move("undone", 1, 2), moving("undone"))},
		{Name: "CreatePartitions during a move", Given: held("growing", 1, 3), Ask: asked(extend("growing", 2, 1, 2))},
		{Name: "DeleteTopics during a move", Ask: asked(deleteTopics("growing", "undone"), moving())},
		{Name: "a move away from a fenced broker", Ask: asked(move("followed", 1, 2), moving("followed"), state("followed"))},
		{Name: "a move in which a fenced broker stays", Given: asked(move("sick", 2, 3), awaited{state("sick"), "2] "}), Ask: asked(moving("sick"))},
		{Name: "a move of a partition without a leader", Ask: asked(move("alone", 1), moving("alone"))},
		{Name: "a cancel of a move without a leader", Ask: asked(cancelMove("alone"))},
	}
}

func unregistered() []Case {
	return []Case{
		{Name: "UnregisterBroker", Ask: asked(unregister(3), describeCluster(1, true), state("led"))},
		{Name: "UnregisterBroker once more", Ask: asked(unregister(3))},
		{Name: "a move to a broker that was unregistered", Ask: asked(move("waiting", 1, 3))},
		{Name: "CreateTopics after a broker was unregistered", Ask: asked(createTopics(newTopic("hopeless", 1, 3), placed("unplaced", on{1, 3})))},
		{Name: "a move away from a broker that was unregistered", Ask: asked(move("led", 1, 2), state("led"))},
	}
}
