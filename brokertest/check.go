package brokertest

import (
	"fmt"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/check/invariant"
	"github.com/brokersim/brokersim/metadata"
)

// CheckInvariants fails the test if the cluster currently violates one of the rules of internal/check/invariant. Logs
// must agree below the high watermark, each epoch must have one leader, the ISR and ELR must be valid, and no high
// watermark may be above what its replicas hold. In groups, no partition may have two owners, each must have one
// when a generation is Stable, and no offset may be committed beyond a high watermark. No transaction may hang, or
// be committed in one partition and aborted in another. In share groups, no record may have been skipped, locked by
// two members, or delivered again after it was accepted. No request handler may have panicked. CheckInvariants may
// be called at any time, whether faults are in force or not.
func (c *C) CheckInvariants() {
	c.tb.Helper()
	if violations := c.findViolations(); len(violations) > 0 {
		c.tb.Fatalf("%s", lines("the cluster violates its invariants:", violations))
	}
}

// findViolations runs all checks and returns an error for each violation.
func (c *C) findViolations() (violations []error) {
	eventSummary := c.eventTracker.summary()
	violations = append(c.panics.take(), eventSummary.violations...)
	first, second := c.Snapshot(), c.Snapshot()
	views := c.views(first, second, eventSummary.unclean)
	for _, v := range views {
		violations = append(violations, invariant.Check(v)...)
	}
	violations = append(violations, c.transactionViolations(first, second, views)...)
	for _, g := range c.groups(eventSummary) {
		violations = append(violations, invariant.CheckGroup(g)...)
	}
	violations = append(violations, c.consumers.protocolViolations()...)
	violations = append(violations, c.histories.checkGroups(eventSummary.ended)...)
	violations = append(violations, c.shareViolations()...)
	return append(violations, c.Records().Broken()...)
}

// shareViolations returns the violations of the rules of share groups so far. An unclean election in
// __share_group_state may lose state, so the rules do not apply after one.
func (c *C) shareViolations() []error {
	violations := c.consumers.Violations()
	for tp := range c.eventTracker.summary().unclean {
		if tp.Topic == metadata.ShareStateTopic {
			return nil
		}
	}
	return violations
}

// views returns an invariant.View of every partition. A snapshot reads the replicas one after another, so the
// leader's high watermark comes from the first snapshot and the other logs from the second. A log that held a
// committed record in the first snapshot still holds it in the second.
func (c *C) views(first, second brokersim.Snapshot, unclean map[brokersim.TopicPartition]bool) []invariant.View {
	unfenced := map[int32]bool{}
	for _, b := range second.Brokers {
		unfenced[b.ID] = b.Registration != brokersim.Fenced && b.Registration != brokersim.Unknown
	}
	var views []invariant.View
	for _, p := range second.Partitions {
		v := invariant.View{
			Topic: p.Topic, Partition: p.Partition, MinISR: p.MinISR, Unfenced: unfenced,
			Unclean: unclean[brokersim.TopicPartition{Topic: p.Topic, Partition: p.Partition}], Compacted: p.Compacted,
			State: invariant.PartitionState{
				Replicas: p.Assigned, ISR: p.ISR, ELR: p.ELR, LastKnownLeader: p.LastKnownLeader,
				Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch, Recovering: p.Recovering,
			},
		}
		before, ok := first.Partition(p.Topic, p.Partition)
		for _, r := range p.Replicas {
			if r.Leads && (!ok || before.PartitionEpoch != p.PartitionEpoch) {
				r.Leads = false // the partition changed between the snapshots, so skip the leader checks
			}
			if earlier, ok := before.Replica(r.Broker); ok && r.Leads {
				r = withEarlierOffsets(r, earlier)
			}
			v.Replicas = append(v.Replicas, c.replica(p, r, before))
		}
		views = append(views, v)
	}
	return views
}

// withEarlierOffsets returns a leader's state with the high watermark and last stable offset of the earlier
// snapshot.
func withEarlierOffsets(now, earlier brokersim.ReplicaState) brokersim.ReplicaState {
	now.HW, now.LSO, now.Leads = earlier.HW, earlier.LSO, earlier.Leads && earlier.LeaderEpoch == now.LeaderEpoch
	return now
}

// maxComparedRecords limits the comparison of logs to this many offsets at the end of each.
const maxComparedRecords = 1 << 16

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
	from := max(r.LogStart, r.HW-maxComparedRecords)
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
		errs = append(errs, fmt.Errorf("leaked goroutine: %s", stack))
	}
	return errs
}
