package datadir

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
)

// The data of an earlier release is readable, also after this version has written to the directory. The process that
// wrote testdata/14a694d.zip ended without Close. It had written 300 orders, of which a group had read 250, and 50
// prices of ten items. After half of the orders, the leader of orders-0 was killed and restarted.
func TestADirectoryOfAnEarlierReleaseOpens(t *testing.T) {
	dir := unpackFormat1(t)
	for more := range 3 { // orders that were added to each partition since
		brokertest.Virtual(t, func(t *testing.T) {
			c := brokertest.Start(t, brokersim.DataDir(dir), brokersim.Coordinators(1), brokersim.BrokerConfig("min.insync.replicas=2"))
			require.Empty(t, clustertest.UncleanElections(t, c))
			cl := clustertest.Client(t, c, kgo.RecordPartitioner(kgo.ManualPartitioner()))
			admin := kadm.NewClient(cl)

			topics, err := admin.ListTopics(t.Context())
			require.NoError(t, err)
			require.Equal(t, []string{"orders", "prices"}, topics.Names(), "a third one was deleted")
			require.Equal(t, "16384", config(t, admin, "orders", "segment.bytes"))
			require.Equal(t, "compact", config(t, admin, "prices", "cleanup.policy"))

			orders, prices := allRecords(t, c)
			for p, values := range orders {
				require.Len(t, values, 150+more)
				for i, value := range values {
					require.Equal(t, order(2*i+p), value)
				}
			}
			for i := range 10 {
				require.Equal(t, fmt.Sprint(40+i), prices[fmt.Sprintf("item %d", i)])
			}

			read, err := admin.FetchOffsets(t.Context(), "billing")
			require.NoError(t, err)
			require.EqualValues(t, 100+more, read["orders"][0].At)
			require.EqualValues(t, 150, read["orders"][1].At)

			for p := range orders {
				next := &kgo.Record{Topic: "orders", Partition: int32(p), Value: []byte(order(300 + 2*more + p))}
				require.NoError(t, cl.ProduceSync(t.Context(), next).FirstErr())
			}
			var offsets kadm.Offsets
			offsets.AddOffset("orders", 0, int64(101+more), -1)
			require.NoError(t, admin.CommitAllOffsets(t.Context(), "billing", offsets))
		})
	}
}

func TestABrokerOfAReleasedDirectoryIsReplaced(t *testing.T) {
	dir := unpackFormat1(t)
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.DataDir(dir))
		_, err := c.AddBroker()
		require.NoError(t, err)
		require.NoError(t, c.Broker(1).Decommission())
	})
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.DataDir(dir))
		require.ElementsMatch(t, []int32{2, 3, 4}, c.Partition(metadata.OffsetsTopic, 0).ISR)
		c.Must(brokersim.All(brokersim.Replicated("orders", 0, 150), brokersim.CommittedOffset("billing", "orders", 1, 150)))
	})
}

// unpackFormat1 unpacks the data directory of format 1, which release 14a694d wrote.
func unpackFormat1(t *testing.T) (dir string) {
	t.Helper()
	dir = clustertest.Unpack(t, "14a694d.zip")
	clustertest.SetRebooted(t, dir, false)
	return dir
}

// allRecords returns the values of each partition of orders, and the newest price of each item.
func allRecords(t *testing.T, c *brokertest.C) (orders [2][]string, prices map[string]string) {
	t.Helper()
	prices = map[string]string{}
	left := int64(0)
	for _, p := range c.Snapshot().Partitions {
		if p.Topic != metadata.OffsetsTopic {
			left += p.HighWatermark
		}
	}
	cl := clustertest.Client(t, c, kgo.ConsumeTopics("orders", "prices"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	for left > 0 {
		fetches := cl.PollFetches(t.Context())
		require.NoError(t, fetches.Err())
		for _, r := range fetches.Records() {
			left--
			if r.Topic == "prices" {
				prices[string(r.Key)] = string(r.Value)
				continue
			}
			require.EqualValues(t, len(orders[r.Partition]), r.Offset)
			orders[r.Partition] = append(orders[r.Partition], string(r.Value))
		}
	}
	return orders, prices
}

func order(i int) string { return fmt.Sprintf("order %d %s", i, strings.Repeat(".", 150)) }

func config(t *testing.T, admin *kadm.Client, topic, key string) string {
	t.Helper()
	described, err := admin.DescribeTopicConfigs(t.Context(), topic)
	require.NoError(t, err)
	for _, c := range described[0].Configs {
		if c.Key == key {
			return c.MaybeValue()
		}
	}
	return ""
}
