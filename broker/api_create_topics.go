package broker

// CreateTopics (key 19), versions 2 to 7. Any broker accepts the request and forwards it to the active coordinator,
// which validates it and places the replicas. This broker then waits until its own image has the topics.
//
// From version 4, a partition count or replication factor of -1 means the broker's default (this broker accepts that
// from older clients too). Version 5 uses the flexible encoding, and adds the topic's partition count, replication
// factor and configs to the response. Version 7 adds the topic id.

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// createTopicsVersion is the version that brokers forward.
const createTopicsVersion = 7

func (b *Broker) createTopics(ctx context.Context, req *kmsg.CreateTopicsRequest) kmsg.Response {
	toForward := *req
	toForward.Version, toForward.TimeoutMillis = createTopicsVersion, min(req.TimeoutMillis, int32(maxAdminWait.Milliseconds()))
	resp, ok := forwardAdmin[*kmsg.CreateTopicsResponse](ctx, b, req, &toForward)
	if !ok {
		return resp
	}
	fillNullConfigs(resp)
	if !req.ValidateOnly {
		b.awaitImage(ctx, func(im *metadata.Image) bool { return hasCreated(im, resp) })
	}
	return resp
}

// hasCreated reports whether im has every topic that exists according to resp, newly created or
// not. An older topic of the same name, whose deletion is not in im yet, does not count as a new one.
// A topic that was deleted again in the meantime never appears; awaitImage bounds the wait for it.
func hasCreated(im *metadata.Image, resp *kmsg.CreateTopicsResponse) bool {
	return !slices.ContainsFunc(resp.Topics, func(t kmsg.CreateTopicsResponseTopic) bool {
		switch t.ErrorCode {
		case 0:
			return im.TopicByID(t.TopicID) == nil
		case kerr.TopicAlreadyExists.Code:
			return im.TopicByName(t.Topic) == nil
		}
		return false
	})
}

// fillNullConfigs replaces null config lists with empty ones, because some clients fail on null even though the topic
// was created.
func fillNullConfigs(resp *kmsg.CreateTopicsResponse) {
	for i := range resp.Topics {
		if t := &resp.Topics[i]; t.Configs == nil {
			t.Configs = []kmsg.CreateTopicsResponseTopicConfig{}
		}
	}
}

// createTopic creates a topic with the default settings. Success does not mean that this broker's image has the topic
// yet.
func (b *Broker) createTopic(name string) error {
	resp, ok := b.createWithDefaults(b.ctx, []string{name}).(*kmsg.CreateTopicsResponse)
	if !ok || len(resp.Topics) != 1 {
		return fmt.Errorf("%w: no valid CreateTopics response", metadata.ErrUnknownServer)
	}
	err := wire.Err(resp.Topics[0].ErrorCode)
	if message := resp.Topics[0].ErrorMessage; err != nil && message != nil {
		return fmt.Errorf("%w: %s", err, *message)
	}
	return err
}
