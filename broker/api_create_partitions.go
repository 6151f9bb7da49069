package broker

// CreatePartitions (key 37), versions 0 to 3: adds partitions to topics. The request is forwarded to the active
// coordinator. This broker then waits until its own image has the partitions.
//
// Versions 2 and later use the flexible encoding.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

func (b *Broker) createPartitions(ctx context.Context, req *kmsg.CreatePartitionsRequest) kmsg.Response {
	resp, ok := forwardAdmin[*kmsg.CreatePartitionsResponse](ctx, b, req, req)
	if !ok || req.ValidateOnly {
		return resp
	}
	made := map[string]bool{}
	for _, t := range resp.Topics {
		made[t.Topic] = t.ErrorCode == 0
	}
	b.awaitImage(ctx, func(im *metadata.Image) bool {
		for _, want := range req.Topics {
			if t := im.TopicByName(want.Topic); made[want.Topic] && t != nil && len(t.Partitions) < int(want.Count) {
				return false
			}
		}
		return true
	})
	return resp
}
