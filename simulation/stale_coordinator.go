package simulation

import (
	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/metadata"
)

// isStaleCoordinator reports whether the broker with that name still acts as a group's coordinator although another one has
// been elected. docs/groups.md exempts such a broker from the guarantees, until the broker is fenced.
func (r *run) isStaleCoordinator(name, group string) bool {
	p := r.cluster.Partition(metadata.OffsetsTopic, metadata.GroupPartition(group, r.plan.OffsetsPartitions))
	for _, own := range p.Replicas {
		if own.Leads && own.Broker != p.Leader && r.cluster.Broker(own.Broker).Name() == name {
			b, _ := r.cluster.Snapshot().Broker(own.Broker)
			return b.Registration != brokersim.Fenced
		}
	}
	return false
}
