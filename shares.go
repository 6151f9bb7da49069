package brokersim

// This file has what a test can see of share groups: their part of a snapshot, and their conditions.

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/broker"
	"github.com/brokersim/brokersim/metadata"
)

// SharePartitionState is how far a share group has got in one partition. The share coordinator knows all of it except
// End and Locked, which only the partition's leader knows.
type SharePartitionState struct {
	Group     string
	Topic     string
	Partition int32
	// Start is the share-partition start offset. Every record before it is final: accepted, rejected, or delivered as
	// often as allowed. It is -1 until the group's first fetch.
	Start int64
	// End is the offset after the last record that was fetched. The records from Start to End are in flight.
	End int64
	// Lag is how many offsets from Start to the high watermark are not final; -1 if one of the two is unknown.
	Lag int64
	// Locked is how many records each member holds, by member id.
	Locked map[string]int64
	// Pending is true if the newest change has not reached all in-sync replicas yet, and can still be lost.
	Pending bool
	Broker  int32 // the share coordinator
}

// SharePartition returns a share partition of the snapshot.
func (s Snapshot) SharePartition(group, topic string, partition int32) (SharePartitionState, bool) {
	i, ok := slices.BinarySearchFunc(s.Shares, SharePartitionState{Group: group, Topic: topic, Partition: partition}, byGroupAndName)
	if !ok {
		return SharePartitionState{}, false
	}
	return s.Shares[i], true
}

func byGroupAndName(a, b SharePartitionState) int {
	return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

// shareStatuses returns what each running broker knows of share partitions.
func (c *Cluster) shareStatuses() map[int32]broker.ShareStatus {
	all := map[int32]broker.ShareStatus{}
	for _, b := range c.brokers() {
		if run, ok := runningBroker(b); ok {
			all[b.id] = run.Shares()
		}
	}
	return all
}

// addShares adds the share partitions to s, which must have its partitions. It ignores the reports of brokers that
// have been replaced and do not know it yet.
func (s *Snapshot) addShares(im *metadata.Image, statuses map[int32]broker.ShareStatus) {
	stateTopic := im.TopicByName(metadata.ShareStateTopic)
	if stateTopic == nil {
		return
	}
	for id, status := range statuses {
		for key, stored := range status.Stored {
			at := metadata.GroupPartition(key.String(), len(stateTopic.Partitions))
			topic, shard := im.TopicByID(key.Topic), stateTopic.Partitions[at]
			if topic == nil || shard.Leader != id || shard.LeaderEpoch != status.Shards[at] {
				continue
			}
			share := SharePartitionState{
				Group: key.Group, Topic: topic.Name, Partition: key.Partition, Start: stored.Start, End: stored.End(), Lag: -1, Pending: stored.Pending, Broker: id,
			}
			p, _ := s.Partition(topic.Name, key.Partition)
			if led, ok := statuses[p.Leader].Led[key]; ok && led.LeaderEpoch == p.LeaderEpoch && led.StateEpoch == stored.StateEpoch {
				share.End, share.Locked = max(share.End, led.End), led.Locked
			}
			if p.knowsHighWatermark() && stored.Start >= 0 {
				share.Lag = max(0, p.HighWatermark-stored.Start-stored.Completed())
			}
			s.Shares = append(s.Shares, share)
		}
	}
	slices.SortFunc(s.Shares, byGroupAndName)
}

// ShareStartOffset holds when the start offset of a share group in a partition is at least atLeast, so that all
// records below it are final, and no broker crash can undo that. With atLeast 0 it holds once the group has begun to
// read the partition, after which share.auto.offset.reset=latest skips no further record.
func ShareStartOffset(group, topic string, partition int32, atLeast int64) Cond {
	return onSharePartition(group, topic, partition, func(p SharePartitionState) (bool, string) {
		return p.Start >= atLeast, fmt.Sprintf("share group %s to reach offset %d of %s-%d: its start offset is %d", group, atLeast, topic, partition, p.Start)
	})
}

// ShareDrained holds when every committed record of the topic is final for a share group, and no broker crash can
// undo that. A record is final if it was accepted, rejected, or delivered as often as allowed, and its dead letter, if
// any, is written.
func ShareDrained(group, topic string) Cond {
	return func(s Snapshot) (bool, string) {
		for n := int32(0); ; n++ {
			if _, ok := s.Partition(topic, n); !ok {
				return n > 0, fmt.Sprintf("topic %s to exist%s", topic, s.topicHint(topic))
			}
			ok, why := onSharePartition(group, topic, n, func(p SharePartitionState) (bool, string) {
				return p.Lag == 0, fmt.Sprintf("share group %s to finish %s-%d: its start offset is %d, and its lag %d", group, topic, n, p.Start, p.Lag)
			})(s)
			if !ok {
				return false, why
			}
		}
	}
}

func onSharePartition(group, topic string, partition int32, check func(SharePartitionState) (bool, string)) Cond {
	return func(s Snapshot) (bool, string) {
		p, ok := s.SharePartition(group, topic, partition)
		if !ok || p.Start < 0 {
			return false, fmt.Sprintf("share group %s to fetch from %s-%d, and a share coordinator to serve it%s", group, topic, partition, cmp.Or(s.topicHint(topic), s.groupHint(group)))
		}
		if ok, why := check(p); !ok {
			return false, why
		}
		return !p.Pending, fmt.Sprintf("the in-sync replicas of %s to replicate the newest change of share group %s", metadata.ShareStateTopic, group)
	}
}
