package brokersim

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// GroupStable holds when the group is Stable, has that many members, and the members own every partition of the
// topics that they subscribe to. Kafka's Stable state alone guarantees less: a group that rebalances cooperatively
// is briefly Stable before all partitions are assigned.
func GroupStable(group string, members int) Cond {
	return onGroup(group, func(s Snapshot, g GroupState) (bool, string) {
		if g.State != "Stable" || len(g.Members) != members {
			return false, fmt.Sprintf("group %s to be Stable with %s: it is %s with %d", group, plural(members, "member"), g.State, len(g.Members))
		}
		for _, p := range s.Partitions {
			subscribes := func(m GroupMember) bool { return slices.Contains(m.Subscribed, p.Topic) }
			if _, owned := g.Owner(p.Topic, p.Partition); !owned && slices.ContainsFunc(g.Members, subscribes) {
				return false, fmt.Sprintf("a member of group %s to own %s-%d: it is unassigned in generation %d", group, p.Topic, p.Partition, g.Generation)
			}
		}
		return true, ""
	})
}

// GroupEmpty holds when the group exists and has no members.
func GroupEmpty(group string) Cond {
	return onGroup(group, func(_ Snapshot, g GroupState) (bool, string) {
		return g.State == "Empty", fmt.Sprintf("group %s to be Empty: it is %s with %s", group, g.State, plural(len(g.Members), "member"))
	})
}

// GroupGone holds when the group does not exist and none of its committed offsets is left.
func GroupGone(group string) Cond {
	return func(s Snapshot) (bool, string) {
		if g, ok := s.Group(group); ok {
			return false, fmt.Sprintf("group %s to be gone: it is %s with %s", group, g.State, plural(len(g.Offsets), "offset"))
		}
		return s.serves(group), fmt.Sprintf("the group coordinator of %s to load its offsets", group)
	}
}

// GroupGeneration holds when the group is in generation atLeast or a later one, whatever its state.
func GroupGeneration(group string, atLeast int32) Cond {
	return onGroup(group, func(_ Snapshot, g GroupState) (bool, string) {
		return g.Generation >= atLeast, fmt.Sprintf("generation %d of group %s: it is in %d", atLeast, group, g.Generation)
	})
}

// GroupServed holds when the group coordinator has loaded the group's committed offsets and serves the group.
func GroupServed(group string) Cond {
	return onGroup(group, func(_ Snapshot, g GroupState) (bool, string) {
		return g.Offsets != nil, fmt.Sprintf("a group coordinator to serve group %s: FindCoordinator returns %d", group, g.Broker)
	})
}

// OwnedBy holds when the newest assignment of the group gives the partition to a
// member with that client id. It does not tell whether the client knows that already.
func OwnedBy(group, topic string, partition int32, clientID string) Cond {
	return onGroup(group, func(s Snapshot, g GroupState) (bool, string) {
		m, ok := g.Owner(topic, partition)
		owner := fmt.Sprintf("%q does", m.ClientID)
		if !ok {
			owner = "it is unassigned" + s.topicHint(topic)
		}
		return ok && m.ClientID == clientID, fmt.Sprintf("%q to own %s-%d in group %s: %s", clientID, topic, partition, group, owner)
	})
}

// CommittedOffset holds when the group has committed an offset of at least atLeast for the partition, and the
// commit is replicated so that no broker crash can undo it.
func CommittedOffset(group, topic string, partition int32, atLeast int64) Cond {
	at := TopicPartition{topic, partition}
	return onGroup(group, func(s Snapshot, g GroupState) (bool, string) {
		offset, ok := g.Offsets[at]
		switch {
		case g.Offsets == nil:
			return false, fmt.Sprintf("a group coordinator to serve group %s: FindCoordinator returns %d", group, g.Broker)
		case !ok:
			return false, fmt.Sprintf("group %s to commit offset %d of %v: it has committed nothing there%s", group, atLeast, at, s.topicHint(topic))
		case offset >= atLeast && g.Pending:
			return false, fmt.Sprintf("the in-sync replicas of %s to replicate the newest commit of group %s", metadata.OffsetsTopic, group)
		}
		return offset >= atLeast, fmt.Sprintf("group %s to commit offset %d of %v: it is at %d", group, atLeast, at, offset)
	})
}

func onGroup(group string, check func(Snapshot, GroupState) (bool, string)) Cond {
	return func(s Snapshot) (bool, string) {
		g, ok := s.Group(group)
		if !ok {
			return false, fmt.Sprintf("group %s to exist%s", group, s.groupHint(group))
		}
		return check(s, g)
	}
}
