package groups

import (
	"context"
	"errors"

	"github.com/brokersim/brokersim/metadata"
)

// EnsureTopic has __consumer_offsets created if the topic does not exist yet; see
// [shards.Shards.EnsureTopic].
func (g *Groups) EnsureTopic(ctx context.Context) error {
	if topic := g.image().TopicByName(metadata.OffsetsTopic); topic != nil && metadata.StricterOffsetsTopic(topic.Configs) {
		g.inherit()
	}
	return g.shards.EnsureTopic(ctx)
}

// inherit has an older version's __consumer_offsets follow the brokers' configs. That happens when
// the active coordinator is asked to create the topic, although it exists. If nobody can be asked
// now, the next client that looks for its group's broker has it done.
func (g *Groups) inherit() {
	select {
	case g.inheriting <- struct{}{}:
		defer func() { <-g.inheriting }()
		if err := g.cfg.CreateTopic(metadata.OffsetsTopic); !errors.Is(err, metadata.ErrTopicAlreadyExists) {
			g.cfg.Logger.Warn("the configs of an older version still hold", "topic", metadata.OffsetsTopic, "error", err)
		}
	default: // somebody is about it
	}
}
