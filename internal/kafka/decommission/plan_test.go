package decommission

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

// inRacks returns the eligible brokers 1, 2, and so on, in these racks.
func inRacks(racks ...string) map[int32]Broker {
	brokers := map[int32]Broker{}
	for i, rack := range racks {
		brokers[int32(i+1)] = Broker{Rack: rack, Eligible: true}
	}
	return brokers
}

func killed(brokers map[int32]Broker, id int32) map[int32]Broker {
	brokers[id] = Broker{Down: "killed"}
	return brokers
}

// orders returns the partitions of one topic, with these replicas.
func orders(replicas ...[]int32) (partitions []Partition) {
	for i, r := range replicas {
		tp := metadata.TopicPartition{Topic: "orders", Partition: int32(i)}
		partitions = append(partitions, Partition{tp, r, slices.Clone(r)})
	}
	return partitions
}

func TestPlan_MovesEveryReplicaOfBroker1(t *testing.T) {
	for name, c := range map[string]struct {
		brokers    map[int32]Broker
		partitions []Partition
		want       map[string][]int32
	}{
		"a replica keeps its position": {inRacks("", "", ""), orders([]int32{2, 1}, []int32{1, 3}, []int32{2, 3}),
			map[string][]int32{"orders-0": {2, 3}, "orders-1": {2, 3}}},
		"the broker with the fewest replicas is chosen": {inRacks("", "", ""), orders([]int32{1}, []int32{1}, []int32{2}),
			map[string][]int32{"orders-0": {3}, "orders-1": {2}}},
		"the rack matters more than the number of replicas": {inRacks("a", "b", "b", "a"), orders([]int32{1, 2}, []int32{4}),
			map[string][]int32{"orders-0": {4, 2}}},
		"a killed broker gets no replica": {killed(inRacks("", "", ""), 2), orders([]int32{1}),
			map[string][]int32{"orders-0": {3}}},
		"the leaving broker may be down if another replica exists": {killed(inRacks("", "", ""), 1), orders([]int32{1, 2}),
			map[string][]int32{"orders-0": {3, 2}}},
		"a replica that is already being removed is left alone": {inRacks("", "", ""), []Partition{{Assigned: []int32{2, 1}, Target: []int32{2}}},
			map[string][]int32{}},
	} {
		t.Run(name, func(t *testing.T) {
			moves, err := Plan(c.brokers, c.partitions, 1)
			require.NoError(t, err)
			got := map[string][]int32{}
			for _, m := range moves {
				got[m.String()] = m.To
			}
			require.Equal(t, c.want, got)
		})
	}
}

func TestPlan_MovesNothingIfOneReplicaCannotMove(t *testing.T) {
	for name, c := range map[string]struct {
		brokers    map[int32]Broker
		partitions []Partition
		want       string
	}{
		"no other broker is eligible": {killed(inRacks("", ""), 2), nil,
			"too few brokers would be left: no other broker is running"},
		"every other broker has a replica": {inRacks("", ""), orders([]int32{1}, []int32{1, 2}),
			"too few brokers would be left: orders-1 has 2 replicas, on [1 2]"},
		"the only replica is down": {killed(inRacks("", ""), 1), orders([]int32{1}),
			"it is killed and has the only replica of orders-0"},
	} {
		t.Run(name, func(t *testing.T) {
			moves, err := Plan(c.brokers, c.partitions, 1)
			require.ErrorContains(t, err, c.want)
			require.Empty(t, moves)
		})
	}
}
