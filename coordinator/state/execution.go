package state

import (
	"slices"

	"github.com/brokersim/brokersim/internal/base/ordered"
	"github.com/brokersim/brokersim/metadata"
)

// An execution holds the state before one command, and what the command has changed so far.
type execution struct {
	image    *metadata.Image
	outcomes outcomes
	config   *metadata.BrokerConfig // the configs in effect in image
	index    index                  // of the topics in image
	offset   int64

	live    map[int32]bool // brokers that may lead and be in an ISR
	changed map[metadata.TopicIDPartition]metadata.Partition
	result  Result
	next    *metadata.Image // image after applying result.Deltas[:applied]
	applied int
}

func newExecution(s *State, offset int64) *execution {
	image := s.Image()
	w := &execution{
		image: image, outcomes: s.outcomes, config: s.config, index: s.index, offset: offset, next: image,
		live: map[int32]bool{}, changed: map[metadata.TopicIDPartition]metadata.Partition{},
	}
	for _, b := range image.Brokers() {
		w.live[b.ID] = b.Active()
	}
	return w
}

// currentImage returns the image with all of the command's changes so far.
func (e *execution) currentImage() *metadata.Image {
	e.next, e.applied = e.next.Apply(e.offset, e.result.Deltas[e.applied:]), len(e.result.Deltas)
	return e.next
}

// setBroker adds a delta that replaces a broker's registration.
func (e *execution) setBroker(b metadata.Broker) {
	e.live[b.ID] = b.Active()
	e.result.Deltas = append(e.result.Deltas, metadata.BrokerRegistered{Broker: b})
}

// changeBroker replaces a broker's registration and records the kind of change in the result.
func (e *execution) changeBroker(b metadata.Broker, what BrokerStep, reason string) {
	e.setBroker(b)
	e.result.Brokers = append(e.result.Brokers, BrokerChange{Broker: b, What: what, Reason: reason})
}

// partition returns the newest state of a partition that exists.
func (e *execution) partition(t *metadata.Topic, i int32) metadata.Partition {
	if p, ok := e.changed[metadata.TopicIDPartition{Topic: t.ID, Partition: i}]; ok {
		return p
	}
	return t.Partitions[i]
}

// rules returns the rules for a topic's elections and ELR. The effective min ISR differs between
// partitions only if their replication factors do.
func (e *execution) rules(t *metadata.Topic) rules { return e.rulesBy(e.config, t) }

func (e *execution) rulesBy(config *metadata.BrokerConfig, t *metadata.Topic) rules {
	c := config.Topic(t.Configs)
	return rules{minInsyncReplicas: c.MinInsyncReplicas, unclean: c.UncleanLeaderElection, live: e.live}
}

// changePartitionsOn calls want for every partition of the topics that have a replica on the broker, and applies the
// intent if want returns true. It visits topics by name and partitions by number.
func (e *execution) changePartitionsOn(on int32, want func(metadata.Partition) (intent, bool)) {
	names := e.index.byBroker[on]
	if names == nil {
		return
	}
	for name := range ordered.From(*names, "") {
		t := e.image.TopicByName(name)
		r := e.rules(t)
		for i := range t.Partitions {
			if a, ok := want(t.Partitions[i]); ok {
				e.change(t, int32(i), r, a)
			}
		}
	}
}

// change applies an intent to one partition and reports whether the partition changed.
func (e *execution) change(t *metadata.Topic, i int32, r rules, a intent) bool {
	id := metadata.TopicIDPartition{Topic: t.ID, Partition: i}
	old := e.partition(t, i)
	next, why := r.decide(old, a)
	if samePartitionState(old, next) && !a.bumpEpoch {
		return false
	}
	next.PartitionEpoch++
	e.changed[id] = next
	e.recordMoves(metadata.TopicPartition{Topic: t.Name, Partition: i}, old, next, a)
	e.result.Deltas = append(e.result.Deltas, metadata.PartitionChanged{TopicIDPartition: id, State: next})
	if next.LeaderEpoch != old.LeaderEpoch {
		e.result.Elections = append(e.result.Elections, Election{
			ID: id, Topic: t.Name, From: old.Leader, To: next.Leader, Epoch: next.LeaderEpoch, Why: why.text, Unclean: why.unclean,
		})
	}
	left, joined := without(old.ISR, next.ISR), without(next.ISR, old.ISR)
	elr := !slices.Equal(old.ELR, next.ELR)
	if len(left) > 0 || len(joined) > 0 || elr {
		e.result.ISRs = append(e.result.ISRs, ISRChange{
			ID: id, Topic: t.Name, LeaderEpoch: next.LeaderEpoch, ISR: next.ISR, Left: left, Joined: joined, ELR: next.ELR, ELRChanged: elr,
		})
	}
	return true
}

// samePartitionState compares two states, ignoring their partition epochs.
func samePartitionState(a, b metadata.Partition) bool {
	return a.Leader == b.Leader && a.LeaderEpoch == b.LeaderEpoch && a.LastKnownLeader == b.LastKnownLeader &&
		a.Recovering == b.Recovering && slices.Equal(a.ISR, b.ISR) && slices.Equal(a.ELR, b.ELR) && slices.Equal(a.Replicas, b.Replicas) &&
		slices.Equal(a.To, b.To)
}

// without returns the elements of a that are not in b.
func without(a, b []int32) []int32 {
	var rest []int32
	for _, v := range a {
		if !slices.Contains(b, v) {
			rest = append(rest, v)
		}
	}
	return rest
}
