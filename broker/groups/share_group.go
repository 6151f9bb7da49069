package groups

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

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
	if err == nil {
		err = s.checkGroupsMayChange()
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
