// Package decommission plans the reassignments that take every replica off a broker. It only decides; the root
// package sends the reassignments and waits for them.
package decommission

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// ErrTooFewBrokers means that the remaining brokers cannot take over the replicas of the leaving broker.
var ErrTooFewBrokers = errors.New("too few brokers would be left")

// A Broker is the state of one broker of the cluster.
type Broker struct {
	Rack     string
	Eligible bool   // it is running and unfenced, so it may get new replicas
	Down     string // the state of its process, such as "killed"; "" if the process is up
}

// A Partition is the current assignment of one partition.
type Partition struct {
	metadata.TopicPartition
	Assigned []int32 // all replicas, including those that a reassignment is adding or removing
	Target   []int32 // the replicas after any reassignment in progress completes
}

// A Move gives the new replicas of one partition.
type Move struct {
	metadata.TopicPartition
	To []int32
}

// Plan returns the moves that take every replica off the leaving broker, in the order of partitions. Each replica keeps
// its position in the replica list. It goes to the rack with the fewest replicas of its partition, and within that rack
// to the broker with the fewest replicas overall. Plan returns no moves if any replica cannot be moved.
func Plan(brokers map[int32]Broker, partitions []Partition, leaving int32) (moves []Move, _ error) {
	var candidates []int32
	for id, b := range brokers {
		if id != leaving && b.Eligible {
			candidates = append(candidates, id)
		}
	}
	if len(candidates) == 0 {
		return nil, fmt.Errorf("%w: no other broker is running and unfenced; add or start one first", ErrTooFewBrokers)
	}
	slices.Sort(candidates) // the lowest id wins a tie
	replicaCount := map[int32]int{}
	for _, p := range partitions {
		for _, id := range p.Target {
			replicaCount[id]++
		}
	}
	for _, p := range partitions {
		position := slices.Index(p.Target, leaving)
		if position < 0 {
			continue
		}
		if down := brokers[leaving].Down; down != "" && len(p.Assigned) == 1 {
			return nil, fmt.Errorf("it is %s and has the only replica of %v: start it first, or delete the topic", down, p.TopicPartition)
		}
		free := slices.DeleteFunc(slices.Clone(candidates), func(id int32) bool { return slices.Contains(p.Target, id) })
		if len(free) == 0 { // the leaving broker and every candidate have a replica, so there are at least two
			return nil, fmt.Errorf("%w: %v has %d replicas, on %v, and no other broker is running and unfenced; add or start one, or reassign it to fewer",
				ErrTooFewBrokers, p.TopicPartition, len(p.Target), p.Target)
		}
		inRack := map[string]int{brokers[leaving].Rack: -1}
		for _, id := range p.Target {
			inRack[brokers[id].Rack]++
		}
		to := slices.Clone(p.Target)
		to[position] = slices.MinFunc(free, func(a, b int32) int {
			return cmp.Or(inRack[brokers[a].Rack]-inRack[brokers[b].Rack], replicaCount[a]-replicaCount[b])
		})
		replicaCount[to[position]]++
		moves = append(moves, Move{p.TopicPartition, to})
	}
	return moves, nil
}
