package state

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

// The cost of a command depends on what it changes, not on the number of topics. The test measures allocated bytes
// instead of time, because code that copies or collects all topics allocates for each one.
func TestTopicsThatDoNotChangeCostNothing(t *testing.T) {
	few, many := costs(t, 100), costs(t, 10_000)
	for what, cost := range few {
		require.Less(t, many[what], 3*cost, "%s: %d bytes with 100 topics", what, cost) // allow for B-trees that are one level deeper
	}
}

// costs returns how many bytes each kind of command allocates in a cluster with that many topics. Broker 4 has a
// replica of only one topic.
func costs(t *testing.T, topics int) map[string]uint64 {
	s := bigCluster(t, topics, 1)
	offset := s.Image().Offset()
	apply := func(c Command) uint64 {
		offset++
		entry := EncodeCommand(c)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		decoded, err := DecodeCommand(entry)
		r := s.Apply(offset, decoded)
		runtime.ReadMemStats(&after)
		require.NoError(t, err)
		require.NotEmpty(t, r.Deltas, "%#v", c)
		return after.TotalAlloc - before.TotalAlloc
	}
	apply(RegisterBroker{Broker: metadata.Broker{ID: 4, Incarnation: metadata.UUID{4}}, PreviousEpoch: -1})
	epoch := offset
	apply(UnfenceBroker{4, epoch})
	sum := map[string]uint64{}
	for i := range 50 { // repeat to average out splits and merges of B-tree nodes
		name := fmt.Sprintf("one-more_%d", i)
		id := metadata.UUID{9, byte(i)}
		tp := metadata.TopicIDPartition{Topic: id}
		sum["creation"] += apply(CreateTopics{Topics: []NewTopic{{Name: name, ID: id, Partitions: -1, ReplicationFactor: -1, Assignment: [][]int32{{4, 1}}}}})
		sum["config"] += apply(AlterConfigs{Resources: []metadata.ResourceChange{{
			ConfigResource: metadata.ConfigResource{Type: metadata.TopicScope, Name: name},
			Changes:        []metadata.ConfigChange{{Name: "min.insync.replicas", Value: "1"}},
		}}})
		sum["fencing"] += apply(FenceBroker{4, epoch, "for the test"}) // broker 1 leads
		sum["unfencing"] += apply(UnfenceBroker{4, epoch})
		p, _ := s.Image().Partition(tp)
		sum["ISR"] += apply(AlterPartitions{1, 1, []PartitionChange{{
			TopicIDPartition: tp, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch, ISR: []ISRMember{{4, -1}, {1, -1}}, Recovered: true,
		}}})
		sum["election"] += apply(ElectLeaders{Partitions: []metadata.TopicIDPartition{tp}})
		sum["deletion"] += apply(DeleteTopics{[]TopicRef{{ID: id}}})
	}
	return sum
}
