package groups

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// EnsureEmptyShareGroup creates a share group unless it exists, and returns once this broker has replayed it. The error
// is ErrNonEmptyGroup if the group has members, and ErrGroupIDNotFound if the id belongs to a group of another type.
func (g *Groups) EnsureEmptyShareGroup(ctx context.Context, group string) error {
	if group == "" {
		return metadata.ErrInvalidGroupID
	}
	s, err := g.shards.Loaded(ctx, group)
	if err == nil {
		err = s.checkNoOffsets(group)
	}
	if err != nil {
		return err
	}
	r := relay{groups: g, shard: s, channel: g.cfg.Relays, Relay: wire.Relay{Broker: g.cfg.ID, LeaderEpoch: s.Epoch}}
	resp, err := r.doWithin(ctx, &kmsg.AlterShareGroupOffsetsRequest{GroupID: group}, 0)
	if err != nil {
		return err
	}
	return wire.Err(resp.(*kmsg.AlterShareGroupOffsetsResponse).ErrorCode)
}

// checkNoOffsets returns an error if a group has committed offsets, which makes it a classic group even without metadata.
func (s *shard) checkNoOffsets(group string) error {
	if s.exists(group) {
		return fmt.Errorf("%w: group %q has committed offsets, so it is not a share group", metadata.ErrGroupIDNotFound, group)
	}
	return nil
}

// shareStateTimeout is how long a heartbeat retries its requests to the share coordinators. If they fail, a strict group
// tries again with the next heartbeat, and otherwise the leader of a partition creates its state.
const shareStateTimeout = time.Second

// checkShareState returns the subscribed topics in which a share group may lack state. The partitions of the group's
// target count as having state. For a strict group it asks the share coordinators about the others, and adds the result
// to the relay.
func (h *memberHeartbeat) checkShareState(ctx context.Context) (lacking []*metadata.Topic) {
	g := h.relay.groups
	if h.Type != consumergroup.ShareGroup || h.relay.RenewOnly || h.Epoch < 0 || g.cfg.CreateShareState == nil {
		return nil
	}
	im, counts := g.image(), h.before.TargetedPartitions()
	for _, name := range h.subscribedTopics() {
		if t := im.TopicByName(name); t != nil && int(counts[t.ID]) < len(t.Partitions) {
			lacking = append(lacking, t)
		}
	}
	if !h.config.Strict {
		return lacking
	}
	ctx, cancel := context.WithTimeout(ctx, shareStateTimeout)
	defer cancel()
	for id, n := range g.cfg.CountShareState(ctx, h.Group, lacking) {
		counts[id] = max(counts[id], n)
	}
	h.relay.initialized = counts
	return slices.DeleteFunc(lacking, func(t *metadata.Topic) bool { return int(counts[t.ID]) >= len(t.Partitions) })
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

// createShareState makes topics known to a share group, so that a partition that is added later starts at offset 0.
func (h *memberHeartbeat) createShareState(ctx context.Context, topics []*metadata.Topic) {
	if len(topics) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, shareStateTimeout)
	defer cancel()
	g := h.relay.groups
	if err := g.cfg.CreateShareState(ctx, h.Group, topics); err != nil {
		g.cfg.Logger.Debug("the state of a share group could not be created yet", "group", h.Group, "error", err)
	}
}
