package state

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/brokersim/brokersim/internal/base/ordered"
	"github.com/brokersim/brokersim/metadata"
)

// checkImage returns an error if the state breaks an invariant.
func checkImage(s *State) error {
	im := s.Image()
	epochs := map[int64]int32{}
	for _, b := range im.Brokers() {
		if other, taken := epochs[b.Epoch]; taken {
			return fmt.Errorf("brokers %d and %d share epoch %d", other, b.ID, b.Epoch)
		}
		epochs[b.Epoch] = b.ID
		if b.UnfencedEpoch > b.Epoch || b.Epoch > im.Offset() {
			return fmt.Errorf("broker %d: epochs from the future: %+v at %d", b.ID, b, im.Offset())
		}
	}
	w := newExecution(s, im.Offset()+1)
	for t := range im.Topics() {
		r := w.rules(t)
		for i, p := range t.Partitions {
			if err := checkPartition(im, p, metadata.EffectiveMinISR(r.minInsyncReplicas, len(p.Replicas))); err != nil {
				return fmt.Errorf("%s-%d %s: %w", t.Name, i, describe(p), err)
			}
			if next, _ := r.decide(p, keepISRIntent(p)); next.Moving() != p.Moving() {
				return fmt.Errorf("%s-%d %s: the reassignment can complete but is still in progress", t.Name, i, describe(p))
			} else if next.Leader != p.Leader {
				return fmt.Errorf("%s-%d %s: broker %d may lead but was not elected", t.Name, i, describe(p), next.Leader)
			}
		}
	}
	if fresh := newIndex(im); !reflect.DeepEqual(fresh.byCollisionKey, s.index.byCollisionKey) || !s.index.covers(fresh, im) {
		return fmt.Errorf("the index does not follow from the image: %v, %v", s.index.byCollisionKey, s.index.names())
	}
	return nil
}

// covers reports whether x lists, for each broker, all topics that fresh lists, and only topics that exist.
func (x index) covers(fresh index, im *metadata.Image) bool {
	have := x.names()
	for id, names := range fresh.names() {
		if slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(have[id], name) }) {
			return false
		}
	}
	for _, names := range have {
		if slices.ContainsFunc(names, func(name string) bool { return im.TopicByName(name) == nil }) {
			return false
		}
	}
	return true
}

// names returns the topics on each broker that has any.
func (x index) names() map[int32][]string {
	names := map[int32][]string{}
	for id, on := range x.byBroker {
		if ordered.Len(*on) > 0 {
			names[id] = ordered.Keys(*on)
		}
	}
	return names
}

func checkPartition(im *metadata.Image, p metadata.Partition, minISR int) error {
	if len(without(p.ISR, p.Replicas)) > 0 || len(without(p.ELR, p.Replicas)) > 0 {
		return fmt.Errorf("ISR or ELR is not among the replicas")
	}
	if !allDistinct(p.Replicas) || !allDistinct(p.ISR) || !allDistinct(p.ELR) {
		return fmt.Errorf("a broker is listed twice")
	}
	for _, id := range p.ISR {
		if b, ok := im.Broker(id); !ok || !b.Active() {
			return fmt.Errorf("broker %d is in the ISR though it is fenced or shutting down", id)
		}
		if slices.Contains(p.ELR, id) {
			return fmt.Errorf("broker %d is in ISR and ELR", id)
		}
	}
	if len(p.ISR) >= minISR && len(p.ELR) > 0 {
		return fmt.Errorf("an ELR though min ISR, %d, is reached", minISR)
	}
	if (p.Leader == metadata.NoLeader) != (len(p.ISR) == 0) {
		return fmt.Errorf("a partition must have a leader exactly if its ISR is not empty")
	}
	if p.Leader != metadata.NoLeader && !slices.Contains(p.ISR, p.Leader) {
		return fmt.Errorf("the leader is not in the ISR")
	}
	if (p.Leader == metadata.NoLeader) != (p.LastKnownLeader != metadata.NoLeader) {
		return fmt.Errorf("the last known leader is for partitions without a leader")
	}
	if p.Leader == metadata.NoLeader {
		for _, id := range p.ELR {
			if b, _ := im.Broker(id); b.Active() {
				return fmt.Errorf("no leader though broker %d is eligible and live", id)
			}
		}
	}
	return nil
}

// checkStep returns an error if the effect of one command breaks an invariant.
func checkStep(s *State, before *metadata.Image, c Command, r Result) error {
	after := s.Image()
	if once, ok := c.(DeduplicatedRequest); ok {
		c = once.Request
	}
	if r.Err != nil && len(r.Deltas) > 0 {
		return fmt.Errorf("an error and deltas: %w", r.Err)
	}
	if len(r.Deltas) == 0 && after != before {
		return fmt.Errorf("a new image without deltas")
	}
	elections := map[metadata.TopicIDPartition]Election{}
	for _, e := range r.Elections {
		elections[e.ID] = e
	}
	for t := range before.Topics() {
		for i := range t.Partitions {
			id := metadata.TopicIDPartition{Topic: t.ID, Partition: int32(i)}
			next, ok := after.Partition(id)
			if !ok {
				continue
			}
			if reg, ok := c.(RegisterBroker); ok && r.Err == nil && !r.Clean &&
				(slices.Contains(next.ISR, reg.Broker.ID) || slices.Contains(next.ELR, reg.Broker.ID)) {
				return fmt.Errorf("%s-%d: broker %d may have lost data and is still a member", t.Name, i, reg.Broker.ID)
			}
			if err := checkTransition(s, t, t.Partitions[i], next, elections[id], c); err != nil {
				return fmt.Errorf("%s-%d: %s, then %s: %w", t.Name, i, describe(t.Partitions[i]), describe(next), err)
			}
		}
	}
	return nil
}

func checkTransition(s *State, t *metadata.Topic, old, next metadata.Partition, e Election, c Command) error {
	_, asked := c.(AlterPartitions) // AlterPartitions raises the partition epoch even if nothing else changes
	rises := next.PartitionEpoch > old.PartitionEpoch
	if !samePartitionState(old, next) && !rises || rises && samePartitionState(old, next) && !asked || next.PartitionEpoch < old.PartitionEpoch {
		return fmt.Errorf("the partition epoch rises with every change, and only then")
	}
	if err := checkMove(old, next, c); err != nil {
		return err
	}
	if (old.Leader != next.Leader || len(without(old.Replicas, next.Replicas)) > 0) != (next.LeaderEpoch > old.LeaderEpoch) || next.LeaderEpoch < old.LeaderEpoch {
		return fmt.Errorf("the leader epoch rises with every new leader and every removal, and only then")
	}
	if next.LeaderEpoch > old.LeaderEpoch && (e.Epoch != next.LeaderEpoch || e.To != next.Leader || e.Why == "") {
		return fmt.Errorf("the election is not reported: %+v", e)
	}
	if next.Leader == metadata.NoLeader || next.Leader == old.Leader {
		return nil
	}
	eligible := slices.Contains(old.ISR, next.Leader) || slices.Contains(old.ELR, next.Leader)
	if alter, ok := c.(AlterPartitions); ok { // a replica that completes a reassignment by joining the ISR may lead immediately
		eligible = slices.Contains(memberIDs(alter.Changes[0].ISR), next.Leader)
	}
	if !eligible && !e.Unclean {
		return fmt.Errorf("an unclean election is not marked as unclean")
	}
	elect, asked := c.(ElectLeaders)
	allowed := s.config.Topic(s.Image().TopicByID(t.ID).Configs).UncleanLeaderElection || asked && elect.Unclean
	if !eligible && !allowed && old.LastKnownLeader != next.Leader {
		return fmt.Errorf("an unclean election was not allowed")
	}
	if e.Unclean && (!next.Recovering || len(next.ISR) != 1 || len(next.ELR) > 0) {
		return fmt.Errorf("an uncleanly elected leader must be recovering and alone in the ISR, with an empty ELR")
	}
	return nil
}

// checkMove returns an error if a partition's replicas change in a way that could lose it.
func checkMove(old, next metadata.Partition, c Command) error {
	_, asked := c.(Reassign)
	from := old.Replicas
	if old.Moving() {
		from = old.From
	}
	switch {
	case asked && old.Leader != metadata.NoLeader && next.Leader == metadata.NoLeader:
		return fmt.Errorf("a reassignment takes away the leader")
	case !asked && !slices.Equal(old.Target(), next.Target()):
		return fmt.Errorf("the target changed without a Reassign command")
	case next.Moving() && (!slices.Equal(next.From, from) || len(without(old.Replicas, next.Replicas)) > 0):
		return fmt.Errorf("a replica is forgotten before the move ends")
	case !next.Moving() && len(without(without(next.Replicas, from), next.ISR)) > 0:
		return fmt.Errorf("completed before the added replicas are in sync")
	}
	return nil
}
