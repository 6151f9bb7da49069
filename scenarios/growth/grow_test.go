package growth

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// replicaCounts returns the number of replicas of each partition of orders, once no reassignment is in progress.
func replicaCounts(c *brokertest.C) (counts []int) {
	for _, p := range c.Snapshot().Partitions {
		if p.Topic == "orders" {
			c.Must(brokersim.Reassigned(p.Topic, p.Partition))
			counts = append(counts, len(c.Partition(p.Topic, p.Partition).Assigned))
		}
	}
	return counts
}

func TestGrow_AddsBrokersPartitionsReplicasAndConfigs(t *testing.T) {
	dir := t.TempDir()
	withCluster(t, dir, func(t *testing.T, c *brokertest.C) {
		clustertest.Produce(t, clustertest.Producer(t, c), "kept")
		require.NoError(t, kadm.NewClient(clustertest.Client(t, c)).CommitAllOffsets(t.Context(), "billing", kadm.Offsets{"orders": {0: {Topic: "orders", At: 1}}}))
	}, brokersim.Grow(), brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.BrokerConfig("offsets.topic.num.partitions=1"),
		brokersim.Topic("orders", 1, 1, "retention.ms=7200000", "segment.ms=60000"))

	larger := []brokersim.Option{
		brokersim.Brokers(3), brokersim.Racks("east", "east", "west"),
		brokersim.Topic("orders", 2, 2, "retention.ms=3600000"), brokersim.Topic("payments", 1, 3),
	}
	withCluster(t, dir, func(t *testing.T, c *brokertest.C) {
		require.Empty(t, c.Warnings())
		require.Equal(t, []int32{1, 2, 3}, ids(c))
		require.Equal(t, []int{2, 2}, replicaCounts(c))
		c.Must(brokersim.Reassigned("__consumer_offsets", 0))
		require.Equal(t, []int32{1, 3}, c.Partition("orders", 0).Assigned, "the new replica is in the other rack")
		described, err := kadm.NewClient(clustertest.Client(t, c)).DescribeTopicConfigs(t.Context(), "orders")
		require.NoError(t, err)
		configs := map[string]string{}
		for _, config := range described[0].Configs {
			configs[config.Key] = config.MaybeValue()
		}
		require.Subset(t, configs, map[string]string{"retention.ms": "3600000", "segment.ms": "60000"})
	}, append(slices.Clip(larger), brokersim.Grow())...)

	withCluster(t, dir, func(t *testing.T, c *brokertest.C) { // the directory now matches without Grow
		require.NoError(t, c.Broker(1).Kill())
		require.Equal(t, []string{"kept"}, clustertest.Consume(t, c, 1))
		c.Must(brokersim.CommittedOffset("billing", "orders", 0, 1))
	}, larger...)
}

// A pod restarts with the same flags, whatever was done to its cluster meanwhile.
func TestGrow_KeepsWhatItCannotChangeAndNamesIt(t *testing.T) {
	dir := t.TempDir()
	withCluster(t, dir, func(t *testing.T, c *brokertest.C) {
		add(t, c)
		require.NoError(t, c.Broker(1).Decommission())
	}, brokersim.Brokers(2), brokersim.Coordinators(1), brokersim.Topic("orders", 2, 2))

	_, err := brokersim.New(t.Context(), brokersim.DataDir(dir), brokersim.Advertise("localhost:1,2"))
	require.ErrorContains(t, err, "2 addresses for the broker ids up to 3")

	withCluster(t, dir, func(t *testing.T, c *brokertest.C) {
		require.Equal(t, []int32{2, 3}, ids(c))
		require.Equal(t, []int{2, 2}, replicaCounts(c))
		require.Zero(t, clustertest.Count(t, c, event.BrokerAdded, event.ReassignmentBegun))
		warnings := c.Warnings()
		require.Len(t, warnings, 3)
		require.Contains(t, warnings[0], "Brokers(3): the stored cluster keeps the brokers [2 3]")
		require.Contains(t, warnings[1], "Coordinators(3): the stored cluster keeps its 1 coordinator node")
		require.Contains(t, warnings[2], "has 2 partitions and 2 replicas")
	}, brokersim.Grow(), brokersim.Brokers(3), brokersim.Coordinators(3), brokersim.Topic("orders", 1, 3))

	withCluster(t, dir, func(t *testing.T, c *brokertest.C) {
		require.Equal(t, []int32{2, 3, 4}, ids(c))
		require.Equal(t, []int{2, 2, 2}, replicaCounts(c))
	}, brokersim.Grow(), brokersim.Brokers(4), brokersim.Topic("orders", 3, 1))
}
