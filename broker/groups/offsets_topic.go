package groups

import (
	"context"
	"errors"

	"github.com/brokersim/brokersim/metadata"
)

// EnsureTopic creates __consumer_offsets if the topic does not exist yet; see
// [shards.Shards.EnsureTopic].
func (g *Groups) EnsureTopic(ctx context.Context) error {
	topic := g.image().TopicByName(metadata.OffsetsTopic)
	if topic != nil && metadata.IsLegacyOffsetsTopicConfig(topic.Configs) && topic.Configs["unclean.leader.election.enable"] == "false" {
		g.migrateTopicConfigs()
	}
	return g.shards.EnsureTopic(ctx)
}

// migrateTopicConfigs makes a __consumer_offsets that an older version created inherit the brokers' configs.
// The active coordinator does that when it is asked to create the existing topic. If it is unreachable,
// the next client that looks up its group coordinator triggers another attempt.
func (g *Groups) migrateTopicConfigs() {
	select {
	case g.migrating <- struct{}{}:
		defer func() { <-g.migrating }()
		if err := g.cfg.CreateTopic(metadata.OffsetsTopic); !errors.Is(err, metadata.ErrTopicAlreadyExists) {
			g.cfg.Logger.Warn("the topic configs from an older version could not be migrated", "topic", metadata.OffsetsTopic, "error", err)
		}
	default: // Another request is already migrating the configs.
	}
}
