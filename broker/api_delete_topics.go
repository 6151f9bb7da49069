package broker

// DeleteTopics (key 20), versions 1 to 6. The request is forwarded to the active coordinator. This broker then waits
// until the topics are gone from its own image. Each broker drops its replicas when it reads the deletion in the
// metadata log.
//
// Version 3 adds the error TOPIC_DELETION_DISABLED, 4 the flexible encoding, 5 error messages, and 6 deletion by topic id.

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// deleteTopicsVersion is the version that brokers forward.
const deleteTopicsVersion = 6

func (b *Broker) deleteTopics(ctx context.Context, req *kmsg.DeleteTopicsRequest) kmsg.Response {
	toForward := *req
	toForward.Version = deleteTopicsVersion
	for _, name := range req.TopicNames {
		t := kmsg.NewDeleteTopicsRequestTopic()
		t.Topic = &name
		toForward.Topics = append(toForward.Topics, t)
	}
	before := b.Image()
	resp, ok := forwardAdmin[*kmsg.DeleteTopicsResponse](ctx, b, req, &toForward)
	if !ok {
		return resp
	}
	for i := range resp.Topics {
		if t := &resp.Topics[i]; req.Version < 3 && t.ErrorCode == kerr.TopicDeletionDisabled.Code {
			t.ErrorCode = kerr.InvalidRequest.Code
		}
	}
	gone := deletedIDs(before, resp)
	b.awaitImage(ctx, func(im *metadata.Image) bool {
		return !slices.ContainsFunc(gone, func(id metadata.UUID) bool { return im.TopicByID(id) != nil })
	})
	return resp
}

// deletedIDs returns the ids of the topics that were deleted according to resp.
func deletedIDs(before *metadata.Image, resp *kmsg.DeleteTopicsResponse) []metadata.UUID {
	var ids []metadata.UUID
	for _, t := range resp.Topics {
		if t.ErrorCode != 0 {
			continue
		}
		if t.TopicID != [16]byte{} {
			ids = append(ids, t.TopicID)
		} else if t.Topic != nil && before.TopicByName(*t.Topic) != nil {
			ids = append(ids, before.TopicByName(*t.Topic).ID)
		}
	}
	return ids
}
