package groups

// DeleteGroups (key 42), versions 0 to 3, and OffsetDelete (47), version 0 (KIP-496).
//
// A group without members is deleted together with its committed offsets: first this broker writes
// tombstones for the offsets, then the active coordinator deletes the group itself. If a member joins
// in between, the response is NON_EMPTY_GROUP, but the offsets are already deleted.
//
// Single offsets can be deleted if the group has no members, or, in a group of consumers, if no
// member subscribes to the topic; other topics get GROUP_SUBSCRIBED_TO_TOPIC. The group without a
// name, which simple consumers use, can only be deleted as a whole, as in Kafka.
//
// Left out: authorization. Versions of DeleteGroups: 2 flexible; 3 messages.

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/consumergroup/offsets"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// DeleteGroups deletes the committed offsets of groups, and then asks the active coordinator to delete
// the groups.
func (g *Groups) DeleteGroups(ctx context.Context, req *kmsg.DeleteGroupsRequest) wire.Reply {
	return wire.Reply{Later: func() kmsg.Response {
		resp := req.ResponseKind().(*kmsg.DeleteGroupsResponse)
		resp.Groups = []kmsg.DeleteGroupsResponseGroup{}
		for _, id := range req.Groups {
			a := kmsg.NewDeleteGroupsResponseGroup()
			a.Group = id
			err := g.deleteGroup(ctx, id)
			if errors.Is(err, metadata.ErrGroupIDNotFound) {
				err = groupNotFoundError(id)
			}
			a.ErrorCode, a.ErrorMessage = wire.Code(err), wire.Message(err)
			resp.Groups = append(resp.Groups, a)
		}
		return resp
	}}
}

func (g *Groups) deleteGroup(ctx context.Context, id string) error {
	s, err := g.shards.Loaded(ctx, id)
	if err != nil {
		return err
	}
	pending, err := s.write(ctx, id, func(f *consumergroup.Metadata, t *offsets.Table) ([]offsets.Record, error) {
		return groupTombstones(id, t), consumergroup.CheckDelete(f)
	})
	if err == nil {
		err = pending.Await(ctx)
	}
	if err == nil {
		err = s.checkGroupsMayChange()
	}
	if err == nil && g.cfg.DeleteShareState != nil && g.Type(id) == consumergroup.ShareGroup {
		s.creations.stop(id)
		err = g.cfg.DeleteShareState(ctx, id)
	}
	if err != nil {
		return err
	}
	return s.delete(ctx, id)
}

// OffsetDelete deletes the offsets that a group has committed in the named partitions.
func (g *Groups) OffsetDelete(ctx context.Context, req *kmsg.OffsetDeleteRequest) wire.Reply {
	resp := req.ResponseKind().(*kmsg.OffsetDeleteResponse)
	resp.Topics = []kmsg.OffsetDeleteResponseTopic{}
	s, err := g.shards.Loaded(ctx, req.Group)
	if req.Group == "" { // Only DeleteGroups can delete the offsets of the group without a name.
		err = metadata.ErrInvalidGroupID
	}
	var pending *shards.PendingWrite
	if err == nil {
		pending, err = s.deleteOffsets(ctx, req.Group, func(f *consumergroup.Metadata, t *offsets.Table) ([]offsets.Record, error) {
			return g.offsetsToDelete(req, resp, f, t)
		})
	}
	respond := func(err error) kmsg.Response {
		if err != nil {
			resp.ErrorCode, resp.Topics = wire.Code(err), []kmsg.OffsetDeleteResponseTopic{}
		}
		return resp
	}
	if err != nil || pending == nil {
		return wire.Reply{Response: respond(err)}
	}
	return wire.Reply{Later: func() kmsg.Response { return respond(pending.Await(ctx)) }}
}

// offsetsToDelete fills in the response for each partition, and returns the tombstones for the offsets
// to delete.
func (g *Groups) offsetsToDelete(req *kmsg.OffsetDeleteRequest, resp *kmsg.OffsetDeleteResponse, f *consumergroup.Metadata, t *offsets.Table) ([]offsets.Record, error) {
	if err := consumergroup.CheckOffsetDelete(f); err != nil {
		return nil, err
	}
	resp.Topics = resp.Topics[:0] // deleteOffsets may call twice.
	var partitions []metadata.TopicPartition
	im, taken := g.image(), t.Taken(req.Group)
	for _, topic := range req.Topics {
		a := kmsg.NewOffsetDeleteResponseTopic()
		a.Topic = topic.Topic
		for _, p := range topic.Partitions {
			one := kmsg.NewOffsetDeleteResponseTopicPartition()
			tp := metadata.TopicPartition{Topic: topic.Topic, Partition: p.Partition}
			one.Partition, one.ErrorCode = p.Partition, wire.Code(mayDelete(im, f, tp))
			if taken[tp] && one.ErrorCode == 0 {
				partitions = append(partitions, tp)
				delete(taken, tp) // The request may name a partition twice.
			}
			a.Partitions = append(a.Partitions, one)
		}
		resp.Topics = append(resp.Topics, a)
	}
	return tombstones(req.Group, partitions), nil
}

func mayDelete(im *metadata.Image, f *consumergroup.Metadata, p metadata.TopicPartition) error {
	topic := im.TopicByName(p.Topic)
	if topic == nil || p.Partition < 0 || int(p.Partition) >= len(topic.Partitions) {
		return fmt.Errorf("%w: %v", metadata.ErrUnknownTopicOrPartition, p)
	}
	subscribes, known := consumergroup.Subscribes(f, p.Topic)
	if subscribes || !known {
		return fmt.Errorf("%w: %v", metadata.ErrGroupSubscribedToTopic, p)
	}
	return nil
}
