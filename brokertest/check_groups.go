package brokertest

import (
	"slices"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/check/invariant"
)

// Unruly declares that the clients of these groups may misbehave: they may commit offsets that they have not read,
// or leave partitions unassigned. The checks that depend on client behaviour are then skipped; the cluster's own
// guarantees are still checked. Unruly may be called at any time before the test ends.
func (c *C) Unruly(groups ...string) {
	for _, g := range groups {
		c.unruly.Store(g, true)
	}
}

// groups returns what the invariants need to know about every group.
func (c *C) groups(eventSummary eventSummary) (groups []invariant.Group) {
	s := c.Snapshot()
	for _, g := range s.Groups {
		v := invariant.Group{
			ID: g.ID, Kind: g.Kind, State: g.State, Generation: g.Generation, AssignmentEpoch: g.AssignmentEpoch, Leader: g.Leader,
			Partitions: map[string]int{},
		}
		for _, m := range g.Members {
			v.Members = append(v.Members, invariant.Member{
				ID: m.ID, Instance: m.Instance, Subscribed: m.Subscribed, Owns: m.Owns, Epoch: m.Epoch, Target: m.Target, Revoking: m.Revoking,
			})
		}
		if _, unruly := c.unruly.Load(g.ID); !unruly {
			v.Covered = assignsAllPartitions(g)
			v.Committed = committed(s, g, eventSummary)
		}
		for _, p := range s.Partitions {
			if c.assignorKnewTopic(p.Topic, g.ID, eventSummary) {
				v.Partitions[p.Topic]++
			}
		}
		groups = append(groups, v)
	}
	return groups
}

// assignsAllPartitions reports whether a group uses one of the standard eager strategies, which assign every
// partition in every generation, and all subscriptions are known. Cooperative strategies may need two generations.
// The assignors of a consumer group always assign every partition.
func assignsAllPartitions(g brokersim.GroupState) bool {
	subscriptionUnknown := func(m brokersim.GroupMember) bool { return m.Subscribed == nil }
	return slices.Contains([]string{"range", "roundrobin", "sticky", "uniform"}, g.Protocol) && !slices.ContainsFunc(g.Members, subscriptionUnknown)
}

// staleMetadata is how long the group leader may be unaware of a new topic.
const staleMetadata = 5 * time.Second

// assignorKnewTopic reports whether the group leader must have known all partitions of the topic when it assigned the
// current generation.
func (c *C) assignorKnewTopic(topic, group string, eventSummary eventSummary) bool {
	if eventSummary.deleted[topic] {
		return false
	}
	if extended, ok := eventSummary.extended[topic]; ok {
		return extended.Add(staleMetadata).Before(eventSummary.formed[group])
	}
	created, ok := eventSummary.created[topic]
	return !ok || c.initialTopics[topic] || created.Add(staleMetadata).Before(eventSummary.formed[group])
}

// topics returns the topics that exist.
func topics(s brokersim.Snapshot) map[string]bool {
	topics := map[string]bool{}
	for _, p := range s.Partitions {
		topics[p.Topic] = true
	}
	return topics
}

// committed returns those of a group's offsets that can be checked: the partition must have a running leader and no
// data loss from an unclean election or a deletion. A new leader's high watermark may lag, so offsets up to the
// start of its epoch are allowed.
func committed(s brokersim.Snapshot, g brokersim.GroupState, eventSummary eventSummary) (all []invariant.Committed) {
	for tp, offset := range g.Offsets {
		p, ok := s.Partition(tp.Topic, tp.Partition)
		leader, leads := p.Replica(p.Leader)
		if !ok || !leads || !leader.Leads || leader.LeaderEpoch != p.LeaderEpoch || eventSummary.unclean[tp] || eventSummary.deleted[tp.Topic] {
			continue
		}
		begins := leader.LEO
		if n := len(leader.EpochStarts); n > 0 && leader.EpochStarts[n-1].Epoch == p.LeaderEpoch {
			begins = leader.EpochStarts[n-1].Offset
		}
		all = append(all, invariant.Committed{Topic: tp.Topic, Partition: tp.Partition, Offset: offset, Limit: max(leader.HW, begins)})
	}
	return all
}
