// Package caughtup decides whether a group has committed past every record. It is the condition behind
// brokertest's CaughtUp and the shell's "wait caught-up".
package caughtup

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/observe/consumption"
)

// A Group is a consumer group or a share group of a cluster.
type Group struct {
	Cluster *brokersim.Cluster
	ID      string
	Topics  []string // if empty, those that the group consumes

	// A caller that follows the group's members knows more than a snapshot does, and may set these.

	// Consumed returns the partitions that the group consumes.
	Consumed func(brokersim.Snapshot) []brokersim.PartitionState
	// Start returns an offset below which the group needs no further commit, or 0.
	Start func(brokersim.TopicPartition) int64
}

// Holds is a brokersim.Cond. It holds when the group has committed past every record, and no broker crash can undo that.
func (g Group) Holds(s brokersim.Snapshot) (bool, string) {
	if state, _ := s.Group(g.ID); state.Kind == "share" {
		return shareCaughtUp(s, state, g.Topics)
	}
	if ok, why := brokersim.GroupServed(g.ID)(s); !ok {
		return false, why
	}
	for _, topic := range g.Topics {
		if _, ok := s.Partition(topic, 0); !ok {
			return brokersim.HasLeader(topic, 0)(s)
		}
	}
	partitions := g.partitions(s)
	for _, p := range partitions {
		if ok, why := g.holdsIn(s, p); !ok {
			return false, why
		}
	}
	return len(partitions) > 0, fmt.Sprintf("group %s to consume a topic", g.ID)
}

// partitions returns the partitions that the group must have read. Without Topics and Consumed, they are those of each
// topic that a member subscribes to or in which the group has committed an offset.
func (g Group) partitions(s brokersim.Snapshot) []brokersim.PartitionState {
	topics := g.Topics
	if len(topics) == 0 {
		if g.Consumed != nil {
			return g.Consumed(s)
		}
		state, _ := s.Group(g.ID)
		for _, m := range state.Members {
			topics = append(topics, m.Subscribed...)
		}
		for tp := range state.Offsets {
			topics = append(topics, tp.Topic)
		}
	}
	wanted := map[string]bool{}
	for _, topic := range topics {
		wanted[topic] = true
	}
	return slices.DeleteFunc(slices.Clone(s.Partitions), func(p brokersim.PartitionState) bool { return !wanted[p.Topic] })
}

// shareCaughtUp is Holds for a share group.
func shareCaughtUp(s brokersim.Snapshot, g brokersim.GroupState, topics []string) (bool, string) {
	if len(topics) == 0 {
		for _, m := range g.Members {
			topics = append(topics, m.Subscribed...)
		}
		for _, p := range s.Shares {
			if p.Group == g.ID {
				topics = append(topics, p.Topic)
			}
		}
		slices.Sort(topics)
		topics = slices.Compact(topics)
	}
	for _, topic := range topics {
		if ok, why := brokersim.ShareDrained(g.ID, topic)(s); !ok {
			return false, why
		}
	}
	return len(topics) > 0, fmt.Sprintf("group %s to consume a topic", g.ID)
}

func (g Group) holdsIn(s brokersim.Snapshot, p brokersim.PartitionState) (bool, string) {
	if ok, why := brokersim.HasLeader(p.Topic, p.Partition)(s); !ok {
		return false, why
	}
	tp := brokersim.TopicPartition{Topic: p.Topic, Partition: p.Partition}
	leader, _ := p.Replica(p.Leader)
	if leader.HW < leader.LEO { // a new leader's high watermark may be below records that were acknowledged
		return brokersim.Committed(p.Topic, p.Partition, leader.LEO)(s)
	}
	if leader.LSO < leader.HW {
		return false, fmt.Sprintf("the transaction that is open at offset %d of %v to end", leader.LSO, tp)
	}
	state, _ := s.Group(g.ID)
	from, committed := state.Offsets[tp]
	if committed && state.Pending {
		return brokersim.CommittedOffset(g.ID, p.Topic, p.Partition, from)(s)
	}
	if g.Start != nil {
		from = max(from, g.Start(tp))
	}
	// Search the last record from the end, because the condition is checked often and the backlog may be long.
	for tail, n := leader.HW, int64(1); tail > from; n *= 8 {
		tail = max(from, leader.HW-n)
		records, err := Readable(g.Cluster, tp, leader, tail)
		if err != nil {
			return false, fmt.Sprintf("the log of %v to be readable: %v", tp, err)
		}
		if len(records) > 0 {
			return brokersim.CommittedOffset(g.ID, p.Topic, p.Partition, records[len(records)-1].To)(s)
		}
	}
	return true, ""
}

// Readable returns the offsets from the given one on that a read_committed consumer gets from a replica.
func Readable(c *brokersim.Cluster, tp brokersim.TopicPartition, r brokersim.ReplicaState, from int64) (records []consumption.Range, _ error) {
	host := c.Broker(r.Broker)
	if host == nil {
		return nil, fmt.Errorf("broker %d is decommissioned", r.Broker)
	}
	from = max(from, r.LogStart)
	batches, err := host.Batches(tp.Topic, tp.Partition, from, r.HW)
	if err != nil {
		return nil, err
	}
	commits := map[int64]bool{} // by producer id: whether its next marker is a commit
	for _, b := range slices.Backward(batches) {
		switch n := len(records); {
		case b.Marker:
			commits[b.ProducerID] = b.Commit
		case b.BaseOffset >= r.LSO || b.Transactional && !commits[b.ProducerID]:
		case n > 0 && records[n-1].From == b.LastOffset+1:
			records[n-1].From = max(b.BaseOffset, from)
		default:
			records = append(records, consumption.Range{From: max(b.BaseOffset, from), To: b.LastOffset + 1})
		}
	}
	slices.Reverse(records)
	return records, nil
}
