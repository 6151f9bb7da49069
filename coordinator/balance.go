package coordinator

import (
	"time"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
)

// A balancer periodically moves partition leadership back to the preferred replicas, if auto.leader.rebalance.enable
// is set.
type balancer struct {
	a    *activeCoordinator
	next time.Time // time of the next check; zero if automatic rebalancing is disabled
}

func (a *activeCoordinator) newBalancer(now time.Time) *balancer {
	b := &balancer{a: a}
	if c := a.n.cfg.Broker; c.AutoLeaderRebalance {
		b.next = now.Add(c.LeaderImbalanceCheck)
	}
	return b
}

// run checks the leader balance if a check is due. It returns the time of the next check, or the time other if that
// is earlier.
func (b *balancer) run(now, other time.Time) time.Time {
	if b.next.IsZero() {
		return other
	}
	if !now.Before(b.next) {
		b.next = now.Add(b.a.n.cfg.Broker.LeaderImbalanceCheck)
		if moves := imbalancedPartitions(b.a.n.Image(), b.a.n.cfg.Broker.LeaderImbalancePercent); len(moves) > 0 {
			b.a.spawn(func() {
				if _, err := b.a.n.propose(b.a.ctx, state.ElectLeaders{Partitions: moves}); err != nil {
					b.a.n.logger.Info("preferred leaders were not elected; the next check tries again", "error", err)
				}
			})
		}
	}
	if b.next.Before(other) {
		return b.next
	}
	return other
}

// imbalancedPartitions returns the partitions that need a preferred leader election. For each active broker, it
// counts the partitions that prefer the broker but have another leader. They are returned if they exceed the given
// percentage of all partitions that prefer the broker.
func imbalancedPartitions(im *metadata.Image, percent int) []metadata.TopicIDPartition {
	preferring := map[int32]int{}
	elsewhere := map[int32][]metadata.TopicIDPartition{}
	for t := range im.Topics() {
		for i, p := range t.Partitions {
			preferred := p.Replicas[0]
			preferring[preferred]++
			if p.Leader != preferred {
				elsewhere[preferred] = append(elsewhere[preferred], metadata.TopicIDPartition{Topic: t.ID, Partition: int32(i)})
			}
		}
	}
	var moves []metadata.TopicIDPartition
	for _, b := range im.Brokers() {
		if n := len(elsewhere[b.ID]); b.Active() && n*100 > percent*preferring[b.ID] {
			moves = append(moves, elsewhere[b.ID]...)
		}
	}
	return moves
}
