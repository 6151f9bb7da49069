package brokersim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// ErrTooFewBrokers says that the other brokers cannot take over what a broker holds.
var ErrTooFewBrokers = errors.New("too few brokers would be left")

// movesFrom returns the moves that take every replica away from a broker. Each replica keeps its place in
// the order of preference, and goes to the rack that has the fewest of its partition, and there to the
// broker that holds least.
func movesFrom(s Snapshot, leaver int32) (moves []move, _ error) {
	var heirs []int32
	racks, holds := map[int32]string{}, map[int32]int{}
	for _, b := range s.Brokers {
		racks[b.ID] = b.Rack
		if b.ID != leaver && b.Process == Running && b.Registration == Unfenced {
			heirs = append(heirs, b.ID)
		}
	}
	if len(heirs) == 0 {
		return nil, fmt.Errorf("%w: no other one is running and unfenced; add or start one first", ErrTooFewBrokers)
	}
	for _, p := range s.Partitions {
		for _, id := range p.target() {
			holds[id]++
		}
	}
	for _, p := range s.Partitions {
		at, to := TopicPartition{p.Topic, p.Partition}, p.target()
		place := slices.Index(to, leaver)
		if place < 0 {
			continue
		}
		if b, _ := s.Broker(leaver); len(p.Assigned) == 1 && !b.Process.Up() {
			return nil, fmt.Errorf("it is %s and has the only replica of %v: start it first, or delete the topic", b.Process, at)
		}
		free := slices.DeleteFunc(slices.Clone(heirs), func(id int32) bool { return slices.Contains(to, id) })
		if len(free) == 0 {
			return nil, fmt.Errorf("%w: %v has %d replicas, on %v, and no further broker is running and unfenced; add or start one, or reassign it to fewer",
				ErrTooFewBrokers, at, len(to), to)
		}
		inRack := map[string]int{racks[leaver]: -1}
		for _, id := range to {
			inRack[racks[id]]++
		}
		to[place] = slices.MinFunc(free, func(a, b int32) int { return cmp.Or(inRack[racks[a]]-inRack[racks[b]], holds[a]-holds[b]) })
		holds[to[place]]++
		moves = append(moves, move{at, to})
	}
	return moves, nil
}

// backlog measures what keeps a broker from leaving: its partitions, and the records that their added
// replicas have yet to copy.
func backlog(s Snapshot, leaver int32) (n int64) {
	for _, p := range s.Partitions {
		if slices.Contains(p.Assigned, leaver) {
			n++
			for _, id := range p.Adding {
				r, _ := p.Replica(id)
				n += max(0, p.HighWatermark-r.LEO)
			}
		}
	}
	return n
}

// noneLeaves holds when no partition is on its way from the broker.
func noneLeaves(broker int32) Cond {
	return func(s Snapshot) (bool, string) {
		for _, p := range s.Partitions {
			if slices.Contains(p.Removing, broker) {
				return false, fmt.Sprintf("%s-%d to move to %v: leader %d, ISR %v", p.Topic, p.Partition, p.target(), p.Leader, p.ISR)
			}
		}
		return true, ""
	}
}
