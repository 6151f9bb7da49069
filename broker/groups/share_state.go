package groups

// This file creates the state of a share group's partitions when a member subscribes. The creation runs in the background,
// so that a slow share coordinator neither holds up heartbeats nor keeps a strict group from ever getting its partitions.

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/metadata"
)

const (
	// shareStateWait is how long a heartbeat waits for the share coordinators, before its relay and again after it.
	shareStateWait = time.Second
	// shareStateTimeout limits a creation. If it fails, a strict group tries again with the next heartbeat, and otherwise
	// the leader of a partition creates its state.
	shareStateTimeout = 30 * time.Second
)

// stateCreations holds the creations of share state that run for the groups of a shard, at most one for each group. It also
// holds those that have succeeded for a strict group, until a heartbeat has taken the result.
type stateCreations struct {
	mu      sync.Mutex // a leaf lock
	byGroup map[string]*stateCreation
}

type stateCreation struct {
	topics  []*metadata.Topic
	cancel  context.CancelFunc
	done    chan struct{}
	created bool // guarded by stateCreations.mu
}

// checkShareState returns the subscribed topics in which a share group may lack state. The partitions of the group's
// target count as having state. For a strict group it finds out about the others, and adds the result to the relay.
func (h *memberHeartbeat) checkShareState(ctx context.Context) (lacking []*metadata.Topic) {
	g := h.relay.groups
	if h.Type != consumergroup.ShareGroup || h.relay.RenewOnly || h.Epoch < 0 || g.cfg.CreateShareState == nil {
		return nil
	}
	im, counts := g.image(), h.before.TargetedPartitions()
	complete := func(t *metadata.Topic) bool { return int(counts[t.ID]) >= len(t.Partitions) }
	for _, name := range h.subscribedTopics() {
		if t := im.TopicByName(name); t != nil && !complete(t) {
			lacking = append(lacking, t)
		}
	}
	if !h.config.Strict {
		return lacking
	}
	for _, t := range h.relay.shard.creations.take(h.Group) {
		counts[t.ID] = max(counts[t.ID], int32(len(t.Partitions)))
	}
	lacking = slices.DeleteFunc(lacking, complete)
	ctx, cancel := context.WithTimeout(ctx, shareStateWait)
	defer cancel()
	for id, n := range g.cfg.CountShareState(ctx, h.Group, lacking) {
		counts[id] = max(counts[id], n)
	}
	h.relay.initialized = counts
	return slices.DeleteFunc(lacking, complete)
}

// subscribedTopics returns the sorted topics of all members of a share group, as they are after the heartbeat.
func (h *memberHeartbeat) subscribedTopics() []string {
	names := slices.Clone(h.Topics)
	if h.before != nil && h.before.Type == consumergroup.ShareGroup {
		var previous []string
		for _, m := range h.before.Members {
			if topics := m.ServerSide.Topics; (m.ID != h.MemberID || h.Topics == nil) && !slices.Equal(topics, previous) {
				names, previous = append(names, topics...), topics
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// createShareState makes topics known to a share group, so that a partition that is added later starts at offset 0. An
// earlier creation may be for other topics, so the heartbeat starts its own after it.
func (h *memberHeartbeat) createShareState(ctx context.Context, topics []*metadata.Topic) {
	if len(topics) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, shareStateWait)
	defer cancel()
	for {
		c, started := h.relay.shard.startCreation(h.Group, topics, h.config.Strict)
		select {
		case <-c.done:
		case <-ctx.Done():
			return
		}
		if started { // The share coordinators are fast enough for the next heartbeat to ask them.
			h.relay.shard.creations.take(h.Group)
			return
		}
	}
}

// startCreation returns the creation that runs for a group, and starts one if there is none.
func (s *shard) startCreation(group string, topics []*metadata.Topic, keepResult bool) (_ *stateCreation, started bool) {
	all, cfg := &s.creations, &s.groups.cfg
	all.mu.Lock()
	defer all.mu.Unlock()
	if c := all.byGroup[group]; c != nil && !c.created {
		return c, false
	}
	ctx, cancel := context.WithTimeout(s.Context, shareStateTimeout)
	c := &stateCreation{topics: topics, cancel: cancel, done: make(chan struct{})}
	if all.byGroup == nil {
		all.byGroup = map[string]*stateCreation{}
	}
	all.byGroup[group] = c
	cfg.Join.Go(func() {
		defer close(c.done)
		defer cancel()
		err := cfg.CreateShareState(ctx, group, topics)
		if err != nil {
			cfg.Logger.Debug("the state of a share group could not be created yet", "group", group, "error", err)
		}
		all.mu.Lock()
		defer all.mu.Unlock()
		if c.created = err == nil && keepResult; !c.created {
			delete(all.byGroup, group)
		}
	})
	return c, true
}

// take returns the topics of a group's creation if it has succeeded, and forgets it.
func (all *stateCreations) take(group string) []*metadata.Topic {
	all.mu.Lock()
	defer all.mu.Unlock()
	c := all.byGroup[group]
	if c == nil || !c.created {
		return nil
	}
	delete(all.byGroup, group)
	return c.topics
}

// stop ends the creation of a group that is being deleted, so that it leaves no state behind.
func (all *stateCreations) stop(group string) {
	all.mu.Lock()
	c := all.byGroup[group]
	all.mu.Unlock()
	if c != nil {
		c.cancel()
		<-c.done // A request to a share coordinator has a timeout of its own.
		all.take(group)
	}
}
