package coordinator

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/payload"
)

// serverSideEvents returns the events for a record that changes a consumer group or a share group from old to now.
func serverSideEvents(id string, old, now *consumergroup.Metadata, change consumergroup.Record) (events []event.Event) {
	add := func(kind event.Kind, data map[string]any, key event.Key, because ...event.Key) {
		e := groupEvent(kind, id, data)
		e.Key, e.Because = key, because
		events = append(events, e)
	}
	switch c := change.(type) {
	case consumergroup.MembersRemoved:
		events = removedEvents(id, c)
	case consumergroup.MemberStored:
		events = memberEvents(id, old, c)
	case consumergroup.EpochRaised:
		add(event.GroupRebalancing, map[string]any{"generation": old.Generation, "member": c.Member, "why": c.Why.String()},
			event.RebalanceKey(id, old.Generation), event.MemberKey(id, c.Member))
	case consumergroup.TargetAssigned:
		add(event.GroupTarget, map[string]any{"generation": c.Epoch, "members": len(now.Members), "protocol": c.Assignor},
			event.GenerationKey(id, c.Epoch), event.RebalanceKey(id, c.Epoch-1))
	}
	// A group whose member was just removed looks Stable until the next record raises the epoch.
	if _, removed := change.(consumergroup.MembersRemoved); !removed && now.State == consumergroup.Stable && old.State == consumergroup.Reconciling {
		add(event.GroupStable, map[string]any{"generation": now.Generation, "members": len(now.Members)}, "", event.GenerationKey(id, now.Generation))
	}
	for _, e := range events {
		e.Data["type"] = now.Type.String()
		id := payload.Of[payload.Group](e.Data).Member
		for _, group := range []*consumergroup.Metadata{old, now} {
			if m, ok := group.Member(id); ok {
				e.Data["client"] = m.ClientID
			}
		}
	}
	return events
}

// memberEvents returns the events for a member that joins, or whose partitions change.
func memberEvents(id string, old *consumergroup.Metadata, c consumergroup.MemberStored) []event.Event {
	m := c.Member
	was, known := old.Member(m.ID)
	var e event.Event
	switch {
	case c.Replaces != "":
		e = groupEvent(event.GroupMemberReplaced, id, map[string]any{"member": m.ID, "old": c.Replaces, "instance": m.Instance})
	case !known:
		e = groupEvent(event.GroupMemberJoined, id, map[string]any{"member": m.ID, "instance": m.Instance, "client": m.ClientID, "host": m.ClientHost})
		e.Key = event.MemberKey(id, m.ID)
	case m.ServerSide.Epoch == consumergroup.StaticLeaveEpoch:
		e = groupEvent(event.GroupMemberAway, id, map[string]any{"member": m.ID, "instance": m.Instance})
	case len(m.ServerSide.Revoking) > 0 && !slices.Equal(m.ServerSide.Revoking, was.ServerSide.Revoking):
		e = groupEvent(event.GroupMemberRevoking, id, map[string]any{"member": m.ID, "partitions": partitionsText(m.ServerSide.Revoking)})
		e.Because = []event.Key{event.GenerationKey(id, old.AssignmentEpoch)}
	case !slices.Equal(m.ServerSide.Owned(), was.ServerSide.Owned()):
		e = groupEvent(event.GroupMemberAssigned, id, map[string]any{"member": m.ID, "generation": m.ServerSide.Epoch, "partitions": partitionsText(m.ServerSide.Assigned)})
		e.Because = []event.Key{event.GenerationKey(id, m.ServerSide.Epoch)}
	default:
		return nil
	}
	return []event.Event{e}
}

// partitionsText lists the first few partitions, as in "orders-0, orders-2 and 5 more".
func partitionsText(list []consumergroup.Partition) string {
	const shown = 6
	var names []string
	for _, p := range list[:min(len(list), shown)] {
		names = append(names, fmt.Sprintf("%s-%d", p.Name, p.Partition))
	}
	if len(list) > shown {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), len(list)-shown)
	}
	return strings.Join(names, ", ")
}
