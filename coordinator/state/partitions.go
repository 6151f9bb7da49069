package state

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// apply makes the ISR changes that a leader asks for, each independently. Every accepted change raises the partition
// epoch, so no other change based on the same state can be accepted afterwards. A leader that does not know the
// outcome of an earlier request can therefore resolve it by proposing the ISR that it already has.
func (c AlterPartitions) apply(w *execution) {
	if _, ok := w.currentBroker(c.Broker, c.BrokerEpoch); !ok {
		return
	}
	for _, change := range c.Changes {
		w.result.Partitions = append(w.result.Partitions, c.alter(w, change))
	}
}

func (c AlterPartitions) alter(w *execution, change PartitionChange) PartitionResult {
	t, res := w.find(change.TopicIDPartition, metadata.ErrUnknownTopicID)
	if res.Err != nil {
		return res
	}
	if err := c.validate(w, res.State, change); err != nil {
		res.Err = fmt.Errorf("%s-%d: %w", t.Name, change.Partition, err)
		return res
	}
	w.change(t, change.Partition, w.rules(t), intent{isr: memberIDs(change.ISR), lost: metadata.NoLeader, recovered: change.Recovered, bumpEpoch: true})
	res.State = w.partition(t, change.Partition)
	if res.State.Leader != c.Broker {
		res.Err = fmt.Errorf("%w: the change has completed the reassignment of %s-%d", metadata.ErrNewLeaderElected, t.Name, change.Partition)
	}
	return res
}

// validate returns an error if the change must be rejected. The checks are in Kafka's order: first that the
// coordinator is not outdated, then that the broker is still the leader, then that its partition epoch is current,
// and only then that the request is valid.
func (c AlterPartitions) validate(w *execution, p metadata.Partition, change PartitionChange) error {
	isr := memberIDs(change.ISR)
	switch {
	case change.LeaderEpoch > p.LeaderEpoch:
		return fmt.Errorf("%w: leader epoch %d is ahead of ours, %d", metadata.ErrNotController, change.LeaderEpoch, p.LeaderEpoch)
	case change.PartitionEpoch > p.PartitionEpoch:
		return fmt.Errorf("%w: partition epoch %d is ahead of ours, %d", metadata.ErrNotController, change.PartitionEpoch, p.PartitionEpoch)
	case change.LeaderEpoch < p.LeaderEpoch:
		return fmt.Errorf("%w: %d, the current one is %d", metadata.ErrFencedLeaderEpoch, change.LeaderEpoch, p.LeaderEpoch)
	case c.Broker != p.Leader:
		return fmt.Errorf("%w: broker %d does not lead, %d does", metadata.ErrInvalidRequest, c.Broker, p.Leader)
	case change.PartitionEpoch < p.PartitionEpoch && guard.CompareAndSet.Holds():
		return fmt.Errorf("%w: %d, the current one is %d", metadata.ErrInvalidUpdateVersion, change.PartitionEpoch, p.PartitionEpoch)
	case len(isr) > len(p.Replicas):
		return fmt.Errorf("%w: an ISR of %d, there are %d replicas", metadata.ErrInvalidRequest, len(isr), len(p.Replicas))
	case !allDistinct(isr) || len(without(isr, p.Replicas)) > 0:
		return fmt.Errorf("%w: ISR %v is no set of replicas of %v", metadata.ErrInvalidRequest, isr, p.Replicas)
	case !slices.Contains(isr, p.Leader):
		return fmt.Errorf("%w: ISR %v is without the leader, %d", metadata.ErrInvalidRequest, isr, p.Leader)
	case !change.Recovered && len(isr) > 1:
		return fmt.Errorf("%w: ISR %v while the leader recovers from an unclean election", metadata.ErrInvalidRequest, isr)
	case !change.Recovered && !p.Recovering:
		return fmt.Errorf("%w: a leader that has recovered cannot go back", metadata.ErrInvalidRequest)
	}
	for _, m := range change.ISR {
		if why := w.whyIneligible(m); why != "" {
			return fmt.Errorf("%w: broker %d %s", metadata.ErrIneligibleReplica, m.Broker, why)
		}
	}
	return nil
}

// whyIneligible says why a broker may not be in an ISR, or returns "" if it may. The leader names the
// epoch under which the broker fetched up to the end of the log: a broker that has registered again
// since may have lost that data (KIP-903).
func (e *execution) whyIneligible(m ISRMember) string {
	b, known := e.image.Broker(m.Broker)
	switch {
	case !known:
		return "is not registered"
	case b.ShuttingDown:
		return "is shutting down"
	case b.Fenced:
		return "is fenced"
	case m.Epoch != -1 && m.Epoch != b.Epoch && guard.BrokerEpoch.Holds():
		return fmt.Sprintf("has epoch %d, not %d", b.Epoch, m.Epoch)
	}
	return ""
}

// apply holds the requested elections. If the request is for all partitions, the result omits those that need no
// election.
func (c ElectLeaders) apply(w *execution) {
	for _, tp := range c.Partitions {
		w.result.Partitions = append(w.result.Partitions, c.elect(w, tp))
	}
	if c.Partitions != nil {
		return
	}
	for t := range w.image.Topics() {
		for i := range t.Partitions {
			if c.electionNeeded(t.Partitions[i]) {
				w.result.Partitions = append(w.result.Partitions, c.elect(w, metadata.TopicIDPartition{Topic: t.ID, Partition: int32(i)}))
			}
		}
	}
}

// electionNeeded reports whether an election is needed. A preferred election is needed if another replica
// than the preferred one leads, an unclean election if there is no leader.
func (c ElectLeaders) electionNeeded(p metadata.Partition) bool {
	if c.Unclean {
		return p.Leader == metadata.NoLeader
	}
	return len(p.Replicas) > 0 && p.Leader != p.Replicas[0]
}

func (c ElectLeaders) elect(w *execution, tp metadata.TopicIDPartition) PartitionResult {
	t, res := w.find(tp, metadata.ErrUnknownTopicOrPartition)
	if res.Err != nil {
		return res
	}
	if !c.electionNeeded(res.State) {
		res.Err = fmt.Errorf("%w: %s-%d is led by broker %d", metadata.ErrElectionNotNeeded, t.Name, tp.Partition, res.State.Leader)
		return res
	}
	a := keepISRIntent(res.State)
	a.preferred, a.unclean = !c.Unclean, c.Unclean
	switch elected := w.change(t, tp.Partition, w.rules(t), a); {
	case elected:
		res.State = w.partition(t, tp.Partition)
	case c.Unclean:
		res.Err = fmt.Errorf("%w: no replica of %s-%d, %v, is live", metadata.ErrEligibleLeadersNotAvailable, t.Name, tp.Partition, res.State.Replicas)
	default:
		res.Err = fmt.Errorf("%w: broker %d is not in the ISR of %s-%d, %v",
			metadata.ErrPreferredLeaderNotAvailable, res.State.Replicas[0], t.Name, tp.Partition, res.State.ISR)
	}
	return res
}

// find returns a partition's topic and the result to fill in. The result has the partition's state,
// or the error that the partition does not exist.
func (e *execution) find(tp metadata.TopicIDPartition, noTopic error) (*metadata.Topic, PartitionResult) {
	res := PartitionResult{ID: tp}
	t := e.image.TopicByID(tp.Topic)
	if t == nil {
		res.Err = fmt.Errorf("%w: %v", noTopic, tp.Topic)
		return nil, res
	}
	res.Topic = t.Name
	if tp.Partition < 0 || int(tp.Partition) >= len(t.Partitions) {
		res.Err = fmt.Errorf("%w: %s-%d", metadata.ErrUnknownTopicOrPartition, t.Name, tp.Partition)
		return t, res
	}
	res.State = e.partition(t, tp.Partition)
	return t, res
}

func memberIDs(isr []ISRMember) []int32 {
	ids := make([]int32, len(isr))
	for i, m := range isr {
		ids[i] = m.Broker
	}
	return ids
}

func allDistinct(ids []int32) bool {
	for i, id := range ids {
		if slices.Contains(ids[:i], id) {
			return false
		}
	}
	return true
}
