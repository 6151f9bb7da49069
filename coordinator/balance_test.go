package coordinator

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

func TestImbalancedPartitions(t *testing.T) {
	id := metadata.UUID{1}
	image := func(leaders []int32, fenced bool) *metadata.Image {
		topic := metadata.Topic{ID: id, Name: "orders"}
		for _, l := range leaders {
			topic.Partitions = append(topic.Partitions, metadata.Partition{Replicas: []int32{1, 2}, ISR: []int32{1, 2}, Leader: l})
		}
		return metadata.NewImage("cluster").Apply(1, []metadata.Delta{
			metadata.BrokerRegistered{Broker: metadata.Broker{ID: 1, Fenced: fenced}},
			metadata.BrokerRegistered{Broker: metadata.Broker{ID: 2}},
			metadata.TopicCreated{Topic: topic},
		})
	}
	half := []int32{1, 2, 1, 2}
	want := []metadata.TopicIDPartition{{Topic: id, Partition: 1}, {Topic: id, Partition: 3}}
	require.Equal(t, want, imbalancedPartitions(image(half, false), 10))
	require.Equal(t, want, imbalancedPartitions(image(half, false), 49))
	require.Empty(t, imbalancedPartitions(image(half, false), 50), "an imbalance of 50% does not exceed a limit of 50%")
	require.Empty(t, imbalancedPartitions(image(half, true), 10), "a fenced broker is not made leader")
	require.Empty(t, imbalancedPartitions(image([]int32{1, 1}, false), 0))
}
