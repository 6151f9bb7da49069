package brokertest

import (
	"fmt"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/invariant"
	"github.com/brokersim/brokersim/metadata"
)

// CheckInvariants ends the test if the cluster breaks one of the rules of internal/invariant at
// the moment. Logs agree below the high watermark, each epoch has one leader, the rules of ISR
// and ELR hold, and no high watermark is above what its replicas hold. In groups, no partition
// has two owners, each has one when a generation is Stable, and nothing is committed beyond a
// high watermark. No transaction hangs, and none is committed in one partition and aborted in
// another. No request handler has panicked. CheckInvariants may be called at any time, whether
// faults are in force or not.
func (c *C) CheckInvariants() {
	c.tb.Helper()
	if wrong := c.broken(); len(wrong) > 0 {
		c.tb.Fatalf("%s", lines("the cluster breaks its rules:", wrong))
	}
}

// broken returns an error for every rule that is broken.
func (c *C) broken() (wrong []error) {
	past := c.chronicle.soFar()
	wrong = append(c.panics.take(), past.wrong...)
	first, second := c.Snapshot(), c.Snapshot()
	views := c.views(first, second, past.unclean)
	for _, v := range views {
		wrong = append(wrong, invariant.Check(v)...)
	}
	wrong = append(wrong, c.brokenTransactions(first, second, views)...)
	for _, g := range c.groups(past) {
		wrong = append(wrong, invariant.CheckGroup(g)...)
	}
	for group, h := range c.histories.all() {
		for _, err := range kept(h, past.ended[group]) {
			wrong = append(wrong, fmt.Errorf("group %s: %w", group, err))
		}
	}
	return append(wrong, c.Records().Broken()...)
}

// views returns a view of every partition. The replicas of a snapshot are asked one
// after another, so what a leader calls committed is taken from a first snapshot,
// and what others hold from a second: a log that held a record then holds it still.
func (c *C) views(first, second brokersim.Snapshot, unclean map[brokersim.TopicPartition]bool) []invariant.View {
	inside := map[int32]bool{}
	for _, b := range second.Brokers {
		inside[b.ID] = b.Registration != brokersim.Fenced && b.Registration != brokersim.Unknown
	}
	var views []invariant.View
	for _, p := range second.Partitions {
		v := invariant.View{
			Topic: p.Topic, Partition: p.Partition, MinISR: p.MinISR, Inside: inside,
			Unclean: unclean[brokersim.TopicPartition{Topic: p.Topic, Partition: p.Partition}], Compacted: p.Compacted,
			Decided: invariant.Decided{
				Replicas: p.Assigned, ISR: p.ISR, ELR: p.ELR, LastKnownLeader: p.LastKnownLeader,
				Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch, Recovering: p.Recovering,
			},
		}
		before, ok := first.Partition(p.Topic, p.Partition)
		for _, r := range p.Replicas {
			if r.Leads && (!ok || before.PartitionEpoch != p.PartitionEpoch) {
				r.Leads = false // the ISR changed between the snapshots, so less is required of the leader
			}
			if earlier, ok := before.Replica(r.Broker); ok && r.Leads {
				r = asBefore(r, earlier)
			}
			v.Replicas = append(v.Replicas, c.replica(p, r, before))
		}
		views = append(views, v)
	}
	return views
}

// asBefore takes what a leader calls committed from the earlier snapshot.
func asBefore(now, earlier brokersim.ReplicaState) brokersim.ReplicaState {
	now.HW, now.LSO, now.Leads = earlier.HW, earlier.LSO, earlier.Leads && earlier.LeaderEpoch == now.LeaderEpoch
	return now
}

// mostRecords bounds how much of each log is compared: its newest part.
const mostRecords = 1 << 16

func (c *C) replica(p brokersim.PartitionState, r brokersim.ReplicaState, before brokersim.PartitionState) invariant.Replica {
	v := invariant.Replica{
		Broker: r.Broker, Leads: r.Leads, LeaderEpoch: r.LeaderEpoch, LogStart: r.LogStart, LSO: r.LSO, HW: r.HW, LEO: r.LEO,
	}
	if r.Leads && r.Broker == before.Leader {
		v.MaximalISR, v.FollowerEnds = before.MaximalISR, map[int32]int64{}
		for _, f := range before.Replicas {
			if f.KnownLEO >= 0 {
				v.FollowerEnds[f.Broker] = f.KnownLEO
			}
		}
	}
	from := max(r.LogStart, r.HW-mostRecords)
	host := c.Cluster.Broker(r.Broker)
	if host == nil {
		return v // decommissioned meanwhile
	}
	batches, err := host.Batches(p.Topic, p.Partition, from, r.HW)
	if err != nil {
		return v // the broker is paused, went down or truncated its log meanwhile
	}
	for _, b := range batches {
		v.Batches = append(v.Batches, invariant.Batch{
			Base: b.BaseOffset, Last: b.LastOffset, Epoch: b.LeaderEpoch, Bytes: b.Bytes, Sum: b.Sum,
			Producer: metadata.Producer{ID: b.ProducerID, Epoch: b.ProducerEpoch}, Transactional: b.Transactional, Marker: b.Marker, Commit: b.Commit,
		})
	}
	return v
}

// leaks returns the goroutines of a closed cluster that have not ended.
func leaks(c *brokersim.Cluster) (errs []error) {
	for _, stack := range c.Goroutines() {
		errs = append(errs, fmt.Errorf("a goroutine is left: %s", stack))
	}
	return errs
}
