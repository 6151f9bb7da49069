package simulation

import (
	"context"
	"slices"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/metadata"
)

// A monitor takes periodic snapshots of the cluster, and checks the invariants that span several snapshots.
type monitor struct {
	run  *run
	seen map[metadata.TopicPartition]*partitionHistory
}

// partitionHistory is what earlier snapshots showed of a partition.
type partitionHistory struct {
	leaderEpoch, partitionEpoch int32
	// committed is the highest high watermark that any leader ever had, or the end
	// of what was acknowledged by all.
	committed int64
	hws       map[leaderTerm]int64 // the newest high watermark of each leader in its epoch
	lsos      map[leaderTerm]int64 // and its newest last stable offset
}

type leaderTerm struct {
	broker      int32
	epoch       int32
	brokerEpoch int64 // broker epoch: a leader that restarts begins from its checkpoint
}

// snapshotInterval is the time between two snapshot checks. Every tenth check also compares the logs.
const snapshotInterval = 100 * time.Millisecond

func (mon *monitor) runUntil(ctx context.Context) {
	for i := 1; clock.Sleep(ctx, snapshotInterval) == nil; i++ {
		mon.check()
		if i%10 == 0 {
			mon.run.cluster.CheckInvariants()
		}
	}
}

// check reads what was acknowledged before it takes a snapshot of the replicas that must have it.
// It also reads the ISR and ELR before it reads what these replicas hold.
func (mon *monitor) check() {
	acked := mon.run.history.Promised()
	first := mon.run.cluster.Snapshot()
	second := mon.run.cluster.Snapshot()
	for _, p := range first.Partitions {
		at := metadata.TopicPartition{Topic: p.Topic, Partition: p.Partition}
		if at.Topic == recreatedTopic {
			continue // An earlier snapshot may show an earlier incarnation of this topic.
		}
		m := mon.seen[at]
		if m == nil {
			m = &partitionHistory{leaderEpoch: -1, partitionEpoch: -1, hws: map[leaderTerm]int64{}, lsos: map[leaderTerm]int64{}}
			mon.seen[at] = m
		}
		m.committed = max(m.committed, acked[at])
		mon.checkEpochs(at, p, m)
		if held, ok := second.Partition(p.Topic, p.Partition); ok {
			mon.checkEligibleReplicas(at, p, held, m)
		}
		mon.checkHighWatermarks(at, first, p, m)
	}
}

func (mon *monitor) checkEpochs(at metadata.TopicPartition, p brokersim.PartitionState, m *partitionHistory) {
	if p.LeaderEpoch < m.leaderEpoch || p.PartitionEpoch < m.partitionEpoch {
		mon.run.errorf("%v: the leader and partition epochs went back to %d and %d from %d and %d", at, p.LeaderEpoch, p.PartitionEpoch, m.leaderEpoch, m.partitionEpoch)
	}
	m.leaderEpoch, m.partitionEpoch = max(m.leaderEpoch, p.LeaderEpoch), max(m.partitionEpoch, p.PartitionEpoch)
}

// checkEligibleReplicas checks that every replica that leads or may lead next has all that was committed before.
func (mon *monitor) checkEligibleReplicas(at metadata.TopicPartition, decided, held brokersim.PartitionState, m *partitionHistory) {
	for _, r := range held.Replicas {
		member := slices.Contains(decided.ISR, r.Broker) || slices.Contains(decided.ELR, r.Broker)
		if member && r.LEO < m.committed && mon.run.driver.LossOf(r.Broker) == explore.NoLoss {
			mon.run.errorf("%v: broker %d may lead (leader %d, ISR %v, ELR %v), its log ends at %d, and offset %d was committed",
				at, r.Broker, decided.Leader, decided.ISR, decided.ELR, r.LEO, m.committed-1)
		}
	}
}

// checkHighWatermarks checks that no high watermark or last stable offset goes back while its leader leads.
func (mon *monitor) checkHighWatermarks(at metadata.TopicPartition, s brokersim.Snapshot, p brokersim.PartitionState, m *partitionHistory) {
	for _, r := range p.Replicas {
		if !r.Leads {
			continue
		}
		b, _ := s.Broker(r.Broker)
		leads := leaderTerm{r.Broker, r.LeaderEpoch, b.Epoch}
		if before := m.hws[leads]; r.HW < before {
			mon.run.errorf("%v: the high watermark of broker %d goes back from %d to %d in epoch %d", at, r.Broker, before, r.HW, r.LeaderEpoch)
		}
		if before := m.lsos[leads]; r.LSO < before {
			mon.run.errorf("%v: the last stable offset of broker %d goes back from %d to %d in epoch %d", at, r.Broker, before, r.LSO, r.LeaderEpoch)
		}
		m.hws[leads], m.lsos[leads] = r.HW, r.LSO
		m.committed = max(m.committed, r.HW)
	}
}
