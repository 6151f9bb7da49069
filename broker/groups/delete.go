package groups

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// delete asks the active coordinator to delete a group whose offsets are already deleted, and returns once this
// broker has replayed the deletion. It returns ErrNonEmptyGroup if the group has members by then, and nil if
// the group does not exist.
func (s *shard) delete(ctx context.Context, group string) error {
	ctx, cancel := context.WithTimeout(ctx, shards.CommitTimeout)
	defer cancel()
	defer context.AfterFunc(s.Context, cancel)()
	for {
		seen, ok := s.groups.image().Group(group)
		if !ok {
			return nil
		}
		groupMeta, err := consumergroup.MetadataOf(seen)
		if err == nil {
			err = consumergroup.CheckDelete(groupMeta)
		}
		if err != nil {
			return err
		}
		deleted, err := s.deleteAt(ctx, group, seen.Offset)
		if err == nil {
			err = s.groups.cfg.Until(ctx, func(im *metadata.Image) bool {
				g, _ := im.Group(group)
				return g.Offset != seen.Offset
			})
		}
		switch {
		case s.Err() != nil:
			return s.Err()
		case err != nil:
			// Not %w: group clients do not expect BROKER_NOT_AVAILABLE, the error when no coordinator is reachable.
			return fmt.Errorf("%w: deleting group %q: %s", metadata.ErrCoordinatorNotAvailable, group, err.Error())
		case deleted:
			return nil
		}
	}
}

// deleteAt deletes a group whose newest change is at the given metadata offset. deleted is false if the
// group has changed since.
func (s *shard) deleteAt(ctx context.Context, group string, offset int64) (deleted bool, err error) {
	req := kmsg.NewPtrDeleteGroupsRequest()
	req.Version, req.Groups = 2, []string{group}
	wire.PutExpectedGroupOffset(req, offset)
	resp, err := s.groups.cfg.Forward(ctx, req)
	if err != nil {
		return false, err
	}
	d, ok := resp.(*kmsg.DeleteGroupsResponse)
	if !ok || len(d.Groups) != 1 {
		return false, fmt.Errorf("%w: unexpected response %T to DeleteGroups", metadata.ErrUnknownServer, resp)
	}
	err = wire.Err(d.Groups[0].ErrorCode)
	if errors.Is(err, metadata.ErrInvalidUpdateVersion) {
		return false, nil
	}
	return err == nil, err
}
