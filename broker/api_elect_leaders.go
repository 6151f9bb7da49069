package broker

// ElectLeaders (key 43), versions 0 to 2: moves leaderships back to the preferred leaders, or
// elects uncleanly where no eligible replica is left. The request is forwarded to the active
// coordinator. This broker then waits until its own image shows the new leaders.
//
// Version 0 has only preferred elections. Version 1 adds a top-level error, and 2 the flexible encoding.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// electLeadersVersion is the version that brokers forward.
const electLeadersVersion = 2

// The kinds of elections.
const (
	preferredElection int8 = 0
	uncleanElection   int8 = 1
)

func (b *Broker) electLeaders(ctx context.Context, req *kmsg.ElectLeadersRequest) kmsg.Response {
	if req.ElectionType != preferredElection && req.ElectionType != uncleanElection {
		return wire.ErrorResponse(req, wire.Code(metadata.ErrInvalidRequest))
	}
	toForward := *req
	toForward.Version = electLeadersVersion
	before := b.Image()
	resp, ok := forwardAdmin[*kmsg.ElectLeadersResponse](ctx, b, req, &toForward)
	if ok {
		b.awaitImage(ctx, func(im *metadata.Image) bool { return hasElected(before, im, resp) })
	}
	return resp
}

// hasElected reports whether im shows every election that resp reports: the partition's leader
// epoch has risen since before, or the partition is gone.
func hasElected(before, im *metadata.Image, resp *kmsg.ElectLeadersResponse) bool {
	for _, t := range resp.Topics {
		topic := before.TopicByName(t.Topic)
		if topic == nil {
			continue
		}
		for _, p := range t.Partitions {
			tp := metadata.TopicIDPartition{Topic: topic.ID, Partition: p.Partition}
			was, known := before.Partition(tp)
			is, there := im.Partition(tp)
			if p.ErrorCode == 0 && known && there && is.LeaderEpoch == was.LeaderEpoch {
				return false
			}
		}
	}
	return true
}
