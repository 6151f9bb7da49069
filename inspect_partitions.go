package brokersim

import (
	"slices"

	"github.com/brokersim/brokersim/broker"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
)

// Partition returns the state of one partition. If there is no such partition, its Leader is -1.
func (c *Cluster) Partition(topic string, partition int32) PartitionState {
	if known := c.latestImage().TopicByName(topic); known != nil {
		tp := metadata.TopicIDPartition{Topic: known.ID, Partition: partition}
		replicas := c.replicasOf(tp)
		image := c.latestImage() // read after the replicas, as in Snapshot
		if _, ok := image.Partition(tp); ok {
			t := image.TopicByID(tp.Topic)
			return c.partitionState(t, tp, c.configs.In(image, metadata.AnyBroker).Topic(t.Configs), replicas)
		}
	}
	return PartitionState{
		Topic: topic, Partition: partition, Leader: metadata.NoLeader, LastKnownLeader: metadata.NoLeader,
		HighWatermark: -1, LastStable: -1, LowWatermark: -1,
	}
}

// A replicaReport is the status of one replica, as reported by the broker that hosts it.
type replicaReport struct {
	broker    int32
	status    broker.ReplicaStatus
	published *metadata.Image // the image that the broker serves to clients; its replicas get each image earlier
}

func (c *Cluster) replicas() map[metadata.TopicIDPartition][]replicaReport {
	all := map[metadata.TopicIDPartition][]replicaReport{}
	for _, b := range c.brokers() {
		if run, ok := b.process.Current(); ok {
			for _, r := range run.Replicas() {
				all[r.ID] = append(all[r.ID], replicaReport{b.id, r, run.Image()})
			}
		}
	}
	return all
}

func (c *Cluster) replicasOf(tp metadata.TopicIDPartition) (all []replicaReport) {
	for _, b := range c.brokers() {
		if run, ok := b.process.Current(); ok {
			if r, hosted := run.Replica(tp); hosted {
				all = append(all, replicaReport{b.id, r, run.Image()})
			}
		}
	}
	return all
}

func (c *Cluster) partitionState(t *metadata.Topic, tp metadata.TopicIDPartition, config metadata.TopicConfig, replicas []replicaReport) PartitionState {
	p := t.Partitions[tp.Partition]
	state := PartitionState{
		Topic: t.Name, Partition: tp.Partition,
		Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch,
		Assigned: slices.Clone(p.Replicas), ISR: slices.Clone(p.ISR), ELR: slices.Clone(p.ELR),
		Adding: p.Adding(), Removing: p.Removing(),
		LastKnownLeader: p.LastKnownLeader, Recovering: p.Recovering,
		MinISR:        metadata.EffectiveMinISR(config.MinInsyncReplicas, len(p.Replicas)),
		Compacted:     config.CleanupPolicy.Compact() || c.onceCompacted(replicas),
		HighWatermark: -1, LastStable: -1, LowWatermark: -1,
	}
	leader := func(h replicaReport) bool { return h.broker == p.Leader && h.status.Role == broker.Leading }
	var followers []broker.FollowerStatus
	if i := slices.IndexFunc(replicas, leader); i >= 0 {
		l := replicas[i].status
		state.HighWatermark, state.MaximalISR, followers = l.HighWatermark, slices.Clone(l.MaximalISR), l.Followers
		state.LowWatermark, state.LastStable = l.LowWatermark, l.LastStableOffset
		published, ok := replicas[i].published.Partition(tp)
		state.Unannounced = !ok || published.LeaderEpoch < p.LeaderEpoch
	}
	for _, id := range p.Replicas {
		if i := slices.IndexFunc(replicas, func(h replicaReport) bool { return h.broker == id }); i >= 0 {
			state.Replicas = append(state.Replicas, replicaState(replicas[i], p, followers))
		}
	}
	return state
}

// onceCompacted reports whether the topic was compacted in the past, judging by offset gaps in its replicas. A
// follower accepts any gaps that it is sent, so gaps count as evidence only if cleanup.policy may have been
// different, in this process or an earlier one. Otherwise they are corruption, which the invariant checks must see.
func (c *Cluster) onceCompacted(replicas []replicaReport) bool {
	possible := c.policyChanged.Load() || c.data != nil && c.data.Continued()
	return possible && slices.ContainsFunc(replicas, func(h replicaReport) bool { return h.status.Gaps })
}

// recordPolicyChange sets policyChanged, for onceCompacted, when an event changes a cleanup policy.
func (c *Cluster) recordPolicyChange(e Event) {
	if e.Kind == event.ConfigChanged && (e.Data["name"] == "cleanup.policy" || e.Data["name"] == "log.cleanup.policy") {
		c.policyChanged.Store(true)
	}
}

func replicaState(h replicaReport, p metadata.Partition, followers []broker.FollowerStatus) ReplicaState {
	r := ReplicaState{
		Broker: h.broker, LogStart: h.status.LogStartOffset, LEO: h.status.LogEndOffset, HW: h.status.HighWatermark,
		Leads: h.status.Role == broker.Leading, LeaderEpoch: h.status.LeaderEpoch, LSO: h.status.LastStableOffset,
		InSync: slices.Contains(p.ISR, h.broker), Eligible: slices.Contains(p.ELR, h.broker), KnownStart: -1, KnownLEO: -1,
	}
	if h.broker == p.Leader && r.Leads {
		r.KnownStart, r.KnownLEO = r.LogStart, r.LEO
	}
	for _, e := range h.status.EpochStarts {
		r.EpochStarts = append(r.EpochStarts, EpochStart{e.Epoch, e.Offset})
	}
	for _, o := range h.status.Open {
		r.Open = append(r.Open, OpenTransaction{o.Producer.ID, o.Producer.Epoch, o.FirstOffset})
	}
	for _, f := range followers {
		if f.Broker == h.broker {
			r.KnownStart, r.KnownLEO, r.LastCaughtUp = f.LogStart, f.LogEndOffset, f.LastCaughtUp
		}
	}
	return r
}
