package offsets

import "github.com/brokersim/brokersim/metadata"

// Age is the former name of [ExpiryCriteria].
//
// Deprecated: use ExpiryCriteria.
type Age = ExpiryCriteria

// Places is the former name of [SortedPartitions].
//
// Deprecated: use SortedPartitions.
func Places[V any](in map[metadata.TopicPartition]V) []metadata.TopicPartition {
	return SortedPartitions(in)
}
