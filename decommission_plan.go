package brokersim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// ErrTooFewBrokers means that the remaining brokers cannot take over the replicas of a broker that is to be
// decommissioned.
var ErrTooFewBrokers = errors.New("too few brokers would be left")

// movesFrom plans the reassignments that take every replica off the leaving broker. Each replica keeps its position
// in the replica list. It goes to the rack with the fewest replicas of its partition, and within that rack to the
// broker with the fewest replicas overall.
func movesFrom(s Snapshot, leaving int32) (moves []move, _ error) {
	var candidates []int32
	racks, replicaCount := map[int32]string{}, map[int32]int{}
	for _, b := range s.Brokers {
		racks[b.ID] = b.Rack
		if b.ID != leaving && b.Process == Running && b.Registration == Unfenced {
			candidates = append(candidates, b.ID)
		}
	}
	if len(candidates) == 0 {
		return nil, fmt.Errorf("%w: no other broker is running and unfenced; add or start one first", ErrTooFewBrokers)
	}
	for _, p := range s.Partitions {
		for _, id := range p.target() {
			replicaCount[id]++
		}
	}
	for _, p := range s.Partitions {
		at, to := TopicPartition{p.Topic, p.Partition}, p.target()
		place := slices.Index(to, leaving)
		if place < 0 {
			continue
		}
		if b, _ := s.Broker(leaving); len(p.Assigned) == 1 && !b.Process.Up() {
			return nil, fmt.Errorf("it is %s and has the only replica of %v: start it first, or delete the topic", b.Process, at)
		}
		free := slices.DeleteFunc(slices.Clone(candidates), func(id int32) bool { return slices.Contains(to, id) })
		if len(free) == 0 {
			return nil, fmt.Errorf("%w: %v has %s, on %v, and no other broker is running and unfenced; add or start one, or reassign it to fewer",
				ErrTooFewBrokers, at, plural(len(to), "replica"), to)
		}
		inRack := map[string]int{racks[leaving]: -1}
		for _, id := range to {
			inRack[racks[id]]++
		}
		to[place] = slices.MinFunc(free, func(a, b int32) int {
			return cmp.Or(inRack[racks[a]]-inRack[racks[b]], replicaCount[a]-replicaCount[b])
		})
		replicaCount[to[place]]++
		moves = append(moves, move{at, to})
	}
	return moves, nil
}

// backlog measures the work left before a broker can leave: the number of its partitions, plus the records that
// their new replicas still have to copy. drain uses it to detect progress.
func backlog(s Snapshot, leaving int32) (n int64) {
	for _, p := range s.Partitions {
		if slices.Contains(p.Assigned, leaving) {
			n++
			for _, id := range p.Adding {
				r, _ := p.Replica(id)
				n += max(0, p.HighWatermark-r.LEO)
			}
		}
	}
	return n
}

// noMovesFrom holds when no reassignment is removing a replica from the broker.
func noMovesFrom(broker int32) Cond {
	return func(s Snapshot) (bool, string) {
		for _, p := range s.Partitions {
			if slices.Contains(p.Removing, broker) {
				return false, fmt.Sprintf("%s-%d to move to %v: leader %d, ISR %v", p.Topic, p.Partition, p.target(), p.Leader, p.ISR)
			}
		}
		return true, ""
	}
}
