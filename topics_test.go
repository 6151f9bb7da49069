package brokersim

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// missingTopics compares with existing topics only if there is a data directory. Without one it returns every
// topic, and the broker rejects a topic that already exists.
func TestMissingTopicsWithoutADirectory(t *testing.T) {
	c, err := New(t.Context(), Brokers(1), Coordinators(1), Topic("orders", 1, 1))
	require.NoError(t, err)
	defer c.Close()
	c.cfg.topics = []topic{{name: "orders", partitions: 3, rf: 1}}
	missing, err := c.missingTopics()
	require.NoError(t, err)
	require.Equal(t, c.cfg.topics, missing)
}

// No request creates more partitions than the coordinator accepts at a time.
func TestTopicsOfSeveralRequests(t *testing.T) {
	for _, x := range []struct {
		partitions []int
		first      int
	}{{[]int{1, 2}, 2}, {[]int{10_000}, 1}, {[]int{9999, 1, 1}, 2}, {[]int{10_000, 10_000}, 1}, {[]int{10_001, 1}, 1}} {
		var topics []topic
		for _, n := range x.partitions {
			topics = append(topics, topic{partitions: n})
		}
		require.Equal(t, x.first, topicsInFirstRequest(topics), x.partitions)
	}
}
