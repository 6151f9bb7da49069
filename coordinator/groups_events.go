package coordinator

import (
	"cmp"
	"maps"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
)

// groupEventSource turns committed group metadata records into events. It caches the decoded metadata of each group.
// Only the fsm uses it, so it may modify that metadata.
type groupEventSource struct {
	known map[string]cachedGroup
}

type cachedGroup struct {
	groupMetadata *consumergroup.Metadata
	offset        int64
}

// events returns the events for the group changes among the deltas of one entry. Records that cannot be decoded
// produce no events.
func (s *groupEventSource) events(before *metadata.Image, offset int64, deltas []metadata.Delta) []event.Event {
	var events []event.Event
	for _, d := range deltas {
		if c, ok := d.(metadata.GroupChanged); ok {
			events = append(events, s.eventsOfChange(before, offset, c)...)
		}
	}
	return events
}

func (s *groupEventSource) eventsOfChange(before *metadata.Image, offset int64, c metadata.GroupChanged) []event.Event {
	groupMetadata := s.metadataBeforeEntry(before, c.ID)
	if c.Whole && len(c.Facts) == 0 {
		delete(s.known, c.ID)
		return []event.Event{groupEvent(event.GroupDeleted, c.ID, nil)}
	}
	changes, err := consumergroup.DecodeRecords(c.Facts)
	if err != nil {
		delete(s.known, c.ID)
		return nil
	}
	var events []event.Event
	first := excerpt(groupMetadata, changes...)
	for _, change := range changes {
		old := excerpt(groupMetadata, change)
		groupMetadata = consumergroup.ReplayInPlace(groupMetadata, change)
		events = append(events, recordEvents(c.ID, old, groupMetadata, change)...)
	}
	if len(events) > 0 {
		addLinks(events, first, groupMetadata)
	}
	if s.known == nil {
		s.known = map[string]cachedGroup{}
	}
	s.known[c.ID] = cachedGroup{groupMetadata, offset}
	return events
}

// excerpt returns what the events for some changes need to know about the group before them. For a server-side group,
// which the changes modify, that is a copy with only the members that they store or remove.
func excerpt(f *consumergroup.Metadata, changes ...consumergroup.Record) *consumergroup.Metadata {
	if f == nil || f.Type == consumergroup.ClassicGroup {
		return f
	}
	part := *f
	part.Members = nil
	for _, change := range changes {
		var ids []string
		switch c := change.(type) {
		case consumergroup.MemberStored:
			ids = []string{cmp.Or(c.Replaces, c.Member.ID)}
		case consumergroup.MembersRemoved:
			ids = c.Members
		}
		for _, id := range ids {
			if m, ok := f.Member(id); ok {
				part.Members = append(part.Members, m)
			}
		}
	}
	return &part
}

// metadataBeforeEntry returns a group's metadata as it was before the current entry.
func (s *groupEventSource) metadataBeforeEntry(im *metadata.Image, id string) *consumergroup.Metadata {
	g, ok := im.Group(id)
	if k := s.known[id]; ok && k.offset == g.Offset {
		return k.groupMetadata
	}
	groupMetadata, err := consumergroup.MetadataOf(g)
	if err != nil {
		return nil
	}
	return groupMetadata
}

// recordEvents returns the events for one group metadata record, given the metadata before and after it. A record that only
// rewrites the complete group produces none.
func recordEvents(id string, before, after *consumergroup.Metadata, change consumergroup.Record) []event.Event {
	old, now := cmp.Or(before, &consumergroup.Metadata{}), cmp.Or(after, &consumergroup.Metadata{})
	switch {
	case before != nil && old.Type != now.Type:
		return []event.Event{groupEvent(event.GroupConverted, id, map[string]any{"from": old.Type.String(), "type": now.Type.String(), "members": len(now.Members)})}
	case now.Type != consumergroup.ClassicGroup:
		return serverSideEvents(id, old, now, change)
	}
	switch c := change.(type) {
	case consumergroup.RebalanceStarted:
		e := groupEvent(event.GroupRebalancing, id, map[string]any{"generation": old.Generation, "member": c.Member, "why": c.Why.String()})
		e.Key, e.Because = event.RebalanceKey(id, old.Generation), []event.Key{event.MemberKey(id, c.Member)}
		return []event.Event{e}
	case consumergroup.MembersRemoved:
		return removedEvents(id, c)
	case consumergroup.StaticMemberReplaced:
		return []event.Event{groupEvent(event.GroupMemberReplaced, id,
			map[string]any{"member": c.New.ID, "old": c.Old, "instance": c.New.Instance})}
	case consumergroup.GenerationFormed:
		return formedEvents(id, old, c)
	case consumergroup.AssignmentStored:
		e := groupEvent(event.GroupStable, id, map[string]any{"generation": old.Generation, "members": len(c.Assignments)})
		e.Because = []event.Key{event.GenerationKey(id, old.Generation)}
		return []event.Event{e}
	}
	return nil
}

func removedEvents(id string, c consumergroup.MembersRemoved) []event.Event {
	kind := event.GroupMemberExpired
	if c.Why == consumergroup.ReasonLeaveGroup {
		kind = event.GroupMemberLeft
	}
	var events []event.Event
	for _, m := range c.Members {
		e := groupEvent(kind, id, map[string]any{"member": m, "why": c.Why.String()})
		e.Key = event.MemberKey(id, m)
		events = append(events, e)
	}
	return events
}

func formedEvents(id string, old *consumergroup.Metadata, c consumergroup.GenerationFormed) []event.Event {
	if c.Generation == old.Generation {
		return nil
	}
	was := make(map[string]bool, len(old.Members))
	for i := range old.Members {
		was[old.Members[i].ID] = true
	}
	because := []event.Key{event.RebalanceKey(id, old.Generation)}
	var events []event.Event
	for i := range c.Members {
		m := &c.Members[i]
		if was[m.ID] {
			continue
		}
		e := groupEvent(event.GroupMemberJoined, id, map[string]any{"member": m.ID, "instance": m.Instance, "client": m.ClientID, "host": m.ClientHost})
		e.Because = because
		events = append(events, e)
	}
	e := groupEvent(event.GroupGeneration, id, map[string]any{
		"generation": c.Generation, "members": len(c.Members), "leader": c.Leader, "protocol": c.Protocol,
	})
	e.Key, e.Because = event.GenerationKey(id, c.Generation), because
	return append(events, e)
}

func groupEvent(kind event.Kind, id string, data map[string]any) event.Event {
	e := event.Event{Kind: kind, Part: -1, Data: map[string]any{"group": id}}
	maps.Copy(e.Data, data)
	return e
}
