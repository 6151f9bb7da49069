package metadata

import "unicode/utf8"

// OffsetsTopic is the internal topic that holds committed offsets. The leader of a group's partition of this topic
// is the group coordinator.
const OffsetsTopic = "__consumer_offsets"

// OffsetsTopicConfigs returns the fixed configs of OffsetsTopic. All other configs come from the brokers' defaults,
// as in Kafka. So with min.insync.replicas=1, groups keep working as long as one replica is available.
func OffsetsTopicConfigs() map[string]string {
	return map[string]string{
		"cleanup.policy":   "compact",
		"compression.type": "producer",
		"segment.bytes":    "104857600",
	}
}

// IsLegacyOffsetsTopicConfig reports whether configs are those that older versions set on OffsetsTopic:
// min.insync.replicas=2 and no unclean election, regardless of the brokers' defaults.
func IsLegacyOffsetsTopicConfig(configs map[string]string) bool {
	return configs["min.insync.replicas"] != "" && configs["unclean.leader.election.enable"] != ""
}

// GroupPartition returns the partition of OffsetsTopic for a group, given the topic's partition count. As in Kafka,
// it uses the absolute value of Java's String.hashCode, which runs over UTF-16 code units.
func GroupPartition(group string, partitions int) int32 {
	if partitions <= 0 {
		return 0
	}
	h := int32(0)
	for _, r := range group {
		if r > 0xffff && r <= utf8.MaxRune {
			r -= 0x10000
			h = 31*h + 0xd800 + r>>10
			r = 0xdc00 + r&0x3ff
		}
		h = 31*h + r
	}
	if h < 0 {
		h = max(-h, 0) // -h overflows for the smallest int32 and stays negative
	}
	return h % int32(partitions)
}
