package consumergroup

import (
	"slices"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// This file moves one member toward the target. There is no barrier: a member waits only for the partitions that
// another one has yet to revoke.

// reportedPartitions is the set of partitions that a member says it owns. It is nil if the member did not say.
type reportedPartitions map[metadata.TopicIDPartition]bool

func reported(owned []metadata.TopicIDPartition) reportedPartitions {
	if owned == nil {
		return nil
	}
	set := make(reportedPartitions, len(owned))
	for _, p := range owned {
		set[p] = true
	}
	return set
}

// mayOwnAny reports whether the member may still be consuming one of the partitions.
func (r reportedPartitions) mayOwnAny(list []Partition) bool {
	return guard.RevokeFirst.Holds() && slices.ContainsFunc(list, func(p Partition) bool { return r == nil || r[p.TopicIDPartition] })
}

// reconcile returns a member's state after one step toward its target. A member first revokes what it must give up,
// and stays at its epoch until it has confirmed that. Then it moves to the assignment epoch, and takes the partitions
// of its target as they become free. A member of a share group takes its target at once.
func (md *Metadata) reconcile(id string, m ServerSideMember, owned reportedPartitions) ServerSideMember {
	exclusive := md.Type != ShareGroup
	subscribed := func(p Partition) bool { return md.topics.includes(&m, p) }
	if exclusive && owned.mayOwnAny(m.Revoking) {
		if keep, drop := split(m.Assigned, subscribed); len(drop) > 0 {
			m.Assigned, m.Revoking = keep, merge(m.Revoking, drop)
		}
		return m
	}
	target, _ := split(m.Target, subscribed)
	keep, revoke := split(m.Assigned, func(p Partition) bool { return contains(target, p) })
	if exclusive && owned.mayOwnAny(revoke) {
		m.Assigned, m.Revoking, m.unreleased = keep, revoke, false
		return m
	}
	_, missing := split(target, func(p Partition) bool { return contains(keep, p) })
	free := missing
	if exclusive {
		free = md.freePartitions(missing, id)
	}
	for i := range free {
		free[i].Epoch = md.AssignmentEpoch
	}
	m.Epoch, m.Assigned, m.Revoking, m.unreleased = md.AssignmentEpoch, merge(keep, free), nil, len(free) < len(missing)
	return m
}

// freePartitions returns those of the wanted partitions that no member other than id owns.
func (md *Metadata) freePartitions(wanted []Partition, id string) []Partition {
	if len(wanted) == 0 || !guard.OneOwner.Holds() {
		return wanted
	}
	free := make(map[metadata.TopicIDPartition]bool, len(wanted))
	for _, p := range wanted {
		free[p.TopicIDPartition] = true
	}
	for i := range md.Members {
		if m := &md.Members[i]; m.ID != id {
			for _, p := range m.ServerSide.Assigned {
				delete(free, p.TopicIDPartition)
			}
			for _, p := range m.ServerSide.Revoking {
				delete(free, p.TopicIDPartition)
			}
		}
	}
	list, _ := split(wanted, func(p Partition) bool { return free[p.TopicIDPartition] })
	return list
}

// split returns new lists of the partitions for which keep is true, and of the others.
func split(list []Partition, keep func(Partition) bool) (kept, others []Partition) {
	for _, p := range list {
		if keep(p) {
			kept = append(kept, p)
		} else {
			others = append(others, p)
		}
	}
	return kept, others
}

func merge(a, b []Partition) []Partition {
	if len(b) == 0 {
		return a
	}
	return slices.SortedFunc(slices.Values(slices.Concat(a, b)), Partition.compare)
}

// sameMember reports whether storing b in place of a would change nothing.
func sameMember(a, b *Member) bool {
	x, y := a.ServerSide, b.ServerSide
	return a.ID == b.ID && a.Instance == b.Instance && a.ClientID == b.ClientID && a.ClientHost == b.ClientHost &&
		a.SessionTimeout == b.SessionTimeout && a.RebalanceTimeout == b.RebalanceTimeout && slices.Equal(a.Protocols, b.Protocols) &&
		x.Epoch == y.Epoch && x.previousEpoch == y.previousEpoch && x.unreleased == y.unreleased && x.Rack == y.Rack &&
		x.Assignor == y.Assignor && sameSubscription(x, y) &&
		slices.Equal(x.Assigned, y.Assigned) && slices.Equal(x.Revoking, y.Revoking) && slices.Equal(x.Target, y.Target)
}

func sameSubscription(a, b *ServerSideMember) bool {
	return a.Regex == b.Regex && slices.Equal(a.Topics, b.Topics)
}
