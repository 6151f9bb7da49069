package state

import (
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// work is the execution of one command: the state before the command, and what
// it has changed so far.
type work struct {
	image    *metadata.Image
	outcomes outcomes
	config   *metadata.BrokerConfig // as it holds in image
	index    index                  // of the topics in image
	offset   int64

	live    map[int32]bool // brokers that may lead and be in an ISR
	changed map[metadata.TopicIDPartition]metadata.Partition
	result  Result
	next    *metadata.Image // image with the first applied deltas of result
	applied int
}

func newWork(s *State, offset int64) *work {
	image := s.Image()
	w := &work{
		image: image, outcomes: s.outcomes, config: s.config, index: s.index, offset: offset, next: image,
		live: map[int32]bool{}, changed: map[metadata.TopicIDPartition]metadata.Partition{},
	}
	for _, b := range image.Brokers() {
		w.live[b.ID] = b.Active()
	}
	return w
}

// after returns the state that the changes so far lead to.
func (w *work) after() *metadata.Image {
	w.next, w.applied = w.next.Apply(w.offset, w.result.Deltas[w.applied:]), len(w.result.Deltas)
	return w.next
}

// setBroker replaces what is known about a broker.
func (w *work) setBroker(b metadata.Broker) {
	w.live[b.ID] = b.Active()
	w.result.Deltas = append(w.result.Deltas, metadata.BrokerRegistered{Broker: b})
}

// step replaces what is known about a broker and adds what happened to it to the result.
func (w *work) step(b metadata.Broker, what BrokerStep, reason string) {
	w.setBroker(b)
	w.result.Brokers = append(w.result.Brokers, BrokerChange{Broker: b, What: what, Reason: reason})
}

// partition returns the newest state of a partition that exists.
func (w *work) partition(t *metadata.Topic, i int32) metadata.Partition {
	if p, ok := w.changed[metadata.TopicIDPartition{Topic: t.ID, Partition: i}]; ok {
		return p
	}
	return t.Partitions[i]
}

// rules returns the rules for a topic's elections and ELR. The effective min ISR differs between
// partitions only if their replication factors do.
func (w *work) rules(t *metadata.Topic) rules { return w.rulesBy(w.config, t) }

func (w *work) rulesBy(config *metadata.BrokerConfig, t *metadata.Topic) rules {
	c := config.Topic(t.Configs)
	return rules{minInsyncReplicas: c.MinInsyncReplicas, unclean: c.UncleanLeaderElection, live: w.live}
}

// each changes every partition for which want returns a wish and true, of the topics of which a broker
// has a replica. It goes through the topics by name and through their partitions by number.
func (w *work) each(on int32, want func(metadata.Partition) (wish, bool)) {
	names := w.index.on[on]
	if names == nil {
		return
	}
	names.Scan(func(name string) bool {
		t := w.image.TopicByName(name)
		r := w.rules(t)
		for i := range t.Partitions {
			if a, ok := want(t.Partitions[i]); ok {
				w.change(t, int32(i), r, a)
			}
		}
		return true
	})
}

// change carries out a wish for one partition and reports whether the partition changed.
func (w *work) change(t *metadata.Topic, i int32, r rules, a wish) bool {
	id := metadata.TopicIDPartition{Topic: t.ID, Partition: i}
	old := w.partition(t, i)
	next, why := r.decide(old, a)
	if same(old, next) && !a.settles {
		return false
	}
	next.PartitionEpoch++
	w.changed[id] = next
	w.moved(metadata.TopicPartition{Topic: t.Name, Partition: i}, old, next, a)
	w.result.Deltas = append(w.result.Deltas, metadata.PartitionChanged{TopicIDPartition: id, State: next})
	if next.LeaderEpoch != old.LeaderEpoch {
		w.result.Elections = append(w.result.Elections, Election{
			ID: id, Topic: t.Name, From: old.Leader, To: next.Leader, Epoch: next.LeaderEpoch, Why: why.words, Unclean: why.unclean,
		})
	}
	left, joined := without(old.ISR, next.ISR), without(next.ISR, old.ISR)
	elr := !slices.Equal(old.ELR, next.ELR)
	if len(left) > 0 || len(joined) > 0 || elr {
		w.result.ISRs = append(w.result.ISRs, ISRChange{
			ID: id, Topic: t.Name, LeaderEpoch: next.LeaderEpoch, ISR: next.ISR, Left: left, Joined: joined, ELR: next.ELR, ELRChanged: elr,
		})
	}
	return true
}

// same compares two states, ignoring their partition epochs.
func same(a, b metadata.Partition) bool {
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
