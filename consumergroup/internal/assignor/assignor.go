// Package assignor holds the server-side assignors: uniform and range for the groups of KIP-848, and simple for share
// groups. Each is a pure function whose result depends only on its arguments and their order.
package assignor

import (
	"cmp"
	"slices"
)

// A Partition is a partition of the topic at an index of the assignor's list of topics.
type Partition struct {
	Topic  int
	Number int32
}

func (p Partition) compare(q Partition) int {
	return cmp.Or(cmp.Compare(p.Topic, q.Topic), cmp.Compare(p.Number, q.Number))
}

// A Member is what an assignor knows about a member.
type Member struct {
	Topics []int       // the topics that it subscribes to, sorted
	Target []Partition // its previous target, without the partitions that do not exist
}

func (m Member) subscribes(topic int) bool {
	_, ok := slices.BinarySearch(m.Topics, topic)
	return ok
}

// A Func returns the sorted partitions of each member. partitions holds the partition count of each topic.
type Func func(partitions []int32, members []Member) [][]Partition

// ByName holds the assignors under Kafka's names.
var ByName = map[string]Func{"uniform": Uniform, "range": Range, "simple": Simple}

// subscribers returns the members that subscribe to each topic.
func subscribers(topics int, members []Member) [][]int {
	of := make([][]int, topics)
	for i, m := range members {
		for _, t := range m.Topics {
			of[t] = append(of[t], i)
		}
	}
	return of
}

func subscribeAlike(members []Member) bool {
	return !slices.ContainsFunc(members, func(m Member) bool { return !slices.Equal(m.Topics, members[0].Topics) })
}

func sorted(targets [][]Partition) [][]Partition {
	for _, target := range targets {
		slices.SortFunc(target, Partition.compare)
	}
	return targets
}

// Range gives each subscriber of a topic consecutive partitions, and the first subscribers one more than the others.
// Members with the same subscription get the same numbers in topics of the same size.
func Range(partitions []int32, members []Member) [][]Partition {
	targets := make([][]Partition, len(members))
	for topic, readers := range subscribers(len(partitions), members) {
		next := int32(0)
		for i, member := range readers {
			left := int32(len(readers) - i)
			for range (partitions[topic] - next + left - 1) / left {
				targets[member] = append(targets[member], Partition{topic, next})
				next++
			}
		}
	}
	return targets
}
