package simulation

import (
	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/metadata"
)

// missedItsSuccessor reports whether the broker at addr takes itself for a group's although an election has
// given the group another one. That is the one exception of docs/groups.md, and it ends when the broker is fenced.
func (r *run) missedItsSuccessor(addr, group string) bool {
	p := r.cluster.Partition(metadata.OffsetsTopic, metadata.GroupPartition(group, r.plan.OffsetsPartitions))
	for _, own := range p.Replicas {
		if own.Leads && own.Broker != p.Leader && r.cluster.Broker(own.Broker).Addr() == addr {
			b, _ := r.cluster.Snapshot().Broker(own.Broker)
			return b.Registration != brokersim.Fenced
		}
	}
	return false
}
