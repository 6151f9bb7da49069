package simulation

import (
	"cmp"
	"context"
	"fmt"
	"maps"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/payload"
)

func compareGroupPartitions(a, b groupPartition) int {
	return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.partition.Topic, b.partition.Topic), cmp.Compare(a.partition.Partition, b.partition.Partition))
}

// groupMetadata is the membership history of a group, reconstructed from cluster events.
type groupMetadata struct {
	generation int32
	current    map[string]bool
	members    map[int32]map[string]bool // members of each generation, with those that took another one's place in it
	next       map[string]string         // by member: the one that took its place
	gaps       bool                      // some events were lost

	hasEpochs bool              // it is or was a consumer group
	restarts  int               // how often it has changed its type while it was empty
	joins     map[string][]join // by member, which may join again with the same id after it was removed
}

type metadataByGroup map[string]*groupMetadata

// recordEvents adds the events about groups and log start offsets to the history, until ctx ends.
func (r *run) recordEvents(ctx context.Context) {
	for e := range r.cluster.Events(ctx, 0) {
		r.history.Starts(e)
		if err := r.history.Decided(e); err != nil {
			r.errorf("%w", err)
		}
	}
}

// Decided records an event about a group. It returns an error if the event
// is inconsistent with the earlier ones.
func (h *History) Decided(e event.Event) error {
	group := payload.Of[payload.Group](e.Data).ID
	if group == "" && e.Kind != event.Lost {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.groups.metadata == nil {
		h.groups.metadata = metadataByGroup{}
	}
	if e.Kind == event.Lost {
		for _, f := range h.groups.metadata {
			f.gaps = true
		}
		return nil
	}
	if e.Kind == event.GroupDeleted { // The next group of this name begins with generation 1.
		delete(h.groups.metadata, group)
		return nil
	}
	f := h.groups.metadata[group]
	if f == nil {
		f = &groupMetadata{current: map[string]bool{}, members: map[int32]map[string]bool{}, next: map[string]string{}, joins: map[string][]join{}}
		h.groups.metadata[group] = f
	}
	return f.apply(group, e, moment{h.clock, e.Time})
}

func (gm *groupMetadata) apply(group string, e event.Event, at moment) error {
	g := payload.Of[payload.Group](e.Data)
	member := g.Member
	gm.hasEpochs = gm.hasEpochs || g.Type == "consumer"
	switch e.Kind {
	case event.GroupConverted:
		if g.Members == 0 {
			gm.restarts++
		}
	case event.GroupMemberJoined:
		gm.join(member, at)
	case event.GroupMemberExpired, event.GroupMemberLeft:
		delete(gm.current, member)
	case event.GroupMemberReplaced:
		delete(gm.current, g.Old)
		gm.next[g.Old] = member
		gm.join(member, at)
		if m := gm.members[gm.generation]; m != nil {
			m[member] = true
		}
	case event.GroupGeneration:
		generation, before := g.Generation, gm.generation
		gm.generation, gm.members[generation] = generation, maps.Clone(gm.current)
		if generation != before+1 && !gm.gaps && !gm.hasEpochs {
			return fmt.Errorf("wrong generation: generation %d of %s follows generation %d", generation, group, before)
		}
	}
	return nil
}

// replacedBy returns the member id that took the place of another one, "" if none did.
func (g metadataByGroup) replacedBy(group, member string) string {
	if f := g[group]; f != nil {
		return f.next[member]
	}
	return ""
}

// wasMember reports whether a generation had that member. It returns true if events are missing.
func (g metadataByGroup) wasMember(group, member string, generation int32) bool {
	f := g[group]
	if f == nil || f.gaps {
		return true
	}
	_, joined := f.joins[member]
	return f.members[generation][member] || f.hasEpochs && joined
}
