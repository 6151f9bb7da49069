package groups

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// commitAsAdmin commits an offset of partition 0 of a topic for a group without members.
func commitAsAdmin(t *testing.T, admin *kadm.Client, group, topic string, offset int64) {
	t.Helper()
	var os kadm.Offsets
	os.AddOffset(topic, 0, offset, -1)
	require.NoError(t, admin.CommitAllOffsets(t.Context(), group, os))
}

// A topic is deleted, and the group coordinator deletes its offsets group by group, which takes a while because
// replication is slow. Meanwhile a new topic is created, and a group that has not been processed yet commits an offset
// for it. That offset must survive.
func TestACommitOfATopicThatIsNewerThanTheSweep(t *testing.T) {
	inGroups(t, func(t *testing.T, c *brokertest.C, admin *kadm.Client) {
		c.CreateTopic("old", 1, 3)
		for _, group := range []string{"a", "b", "c"} {
			commitAsAdmin(t, admin, group, "old", 1)
		}
		commitAsAdmin(t, admin, "last", "orders", 1)
		var all []brokersim.End
		for _, b := range c.Brokers() {
			all = append(all, brokersim.B(b.ID()))
		}
		defer c.Net().Latency(all, all, 200*time.Millisecond, 0).Heal()
		_, err := admin.DeleteTopics(t.Context(), "old")
		require.NoError(t, err)
		c.CreateTopic("new", 1, 3)
		commitAsAdmin(t, admin, "last", "new", 0)
		time.Sleep(5 * time.Second)
		committed, err := admin.FetchOffsets(t.Context(), "last")
		require.NoError(t, err)
		_, ok := committed.Lookup("new", 0)
		require.True(t, ok, "what was acknowledged is gone")
	}, brokersim.BrokerConfig("offsets.topic.num.partitions=1"))
}
