package state

import "github.com/brokersim/brokersim/metadata"

// migrateOffsetsTopic removes the topic-level configs that an older version set on __consumer_offsets, so that the
// brokers' values apply, as in Kafka. t is a request for a topic that already exists; for any other topic the
// function does nothing.
//
// Older versions included those configs in every such request, so their entries change nothing here. On every replay,
// everything before the first request of this version is therefore decided with the topic's old configs.
//
// With a smaller min ISR, a leader may commit records that no other replica has. So the ELR is updated in the same
// command.
func (e *execution) migrateOffsetsTopic(t NewTopic) {
	old := e.image.TopicByName(t.Name)
	if t.Name != metadata.OffsetsTopic || metadata.IsLegacyOffsetsTopicConfig(t.Configs) || !metadata.IsLegacyOffsetsTopicConfig(old.Configs) {
		return
	}
	now := *old
	now.Configs = t.Configs
	e.result.Deltas = append(e.result.Deltas, metadata.TopicConfigured{ID: old.ID, Configs: t.Configs})
	r := e.rules(&now)
	for i := range old.Partitions {
		e.change(old, int32(i), r, keepISRIntent(e.partition(old, int32(i))))
	}
}
