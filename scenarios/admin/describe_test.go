package admin

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// Every broker reports the size of its logs and its only log directory. A log cannot be moved to another directory.
func TestLogDirs(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 2), brokersim.Topic("bills", 1, 1))
		cl := clustertest.Client(t, c)
		admin := kadm.NewClient(cl)
		c.Must(clustertest.MetadataPropagated)
		clustertest.Produce(t, clustertest.Producer(t, c), "one", "two")
		c.Must(brokersim.Replicated("orders", 0, 2))
		all, err := admin.DescribeAllLogDirs(t.Context(), nil)
		require.NoError(t, err)
		for _, dirs := range all {
			require.NoError(t, dirs.Error())
		}
		sizes := map[string]int64{}
		all.Each(func(d kadm.DescribedLogDir) {
			require.Equal(t, fmt.Sprint("/broker-", d.Broker), d.Dir)
			d.Topics.Each(func(p kadm.DescribedLogDirPartition) {
				sizes[fmt.Sprint(p.Topic, " on ", p.Broker)] = p.Size
				require.Zero(t, p.OffsetLag)
			})
		})
		require.Len(t, sizes, 3)
		leader, follower := c.Partition("orders", 0).Assigned[0], c.Partition("orders", 0).Assigned[1]
		require.Positive(t, sizes[fmt.Sprint("orders on ", leader)])
		require.Equal(t, sizes[fmt.Sprint("orders on ", leader)], sizes[fmt.Sprint("orders on ", follower)])

		move := func(dir, topic string) error {
			var d kadm.AlterReplicaLogDirsReq
			d.Add(dir, kadm.TopicsSet{topic: {0: {}}})
			moved, err := admin.AlterBrokerReplicaLogDirs(t.Context(), leader, d)
			require.NoError(t, err)
			return moved[topic][0].Err
		}
		require.NoError(t, move(fmt.Sprint("/broker-", leader), "orders"))
		require.ErrorIs(t, move("/elsewhere", "orders"), kerr.LogDirNotFound)
		require.ErrorIs(t, move(fmt.Sprint("/broker-", leader), "nothing"), kerr.UnknownTopicOrPartition)
	})
}

// DescribeTopicPartitions returns every partition exactly once for any page size, and reports the eligible leader
// replicas (ELR).
func TestTopicPartitionsInPages(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("a", 3, 2, "min.insync.replicas=2"), brokersim.Topic("b", 2, 2), brokersim.Topic("c", 1, 3))
		cl := clustertest.Client(t, c)
		ask := func(change func(*kmsg.DescribeTopicPartitionsRequest)) *kmsg.DescribeTopicPartitionsResponse {
			req := kmsg.NewPtrDescribeTopicPartitionsRequest()
			change(req)
			resp, err := cl.Request(t.Context(), req)
			require.NoError(t, err)
			return resp.(*kmsg.DescribeTopicPartitionsResponse)
		}
		for _, limit := range []int32{-1, 1, 2, 4, 100} {
			var seen []string
			var cursor *kmsg.DescribeTopicPartitionsRequestCursor
			for pages := 0; ; pages++ {
				require.Less(t, pages, 10)
				resp := ask(func(req *kmsg.DescribeTopicPartitionsRequest) { req.ResponsePartitionLimit, req.Cursor = limit, cursor })
				for _, topic := range resp.Topics {
					require.LessOrEqual(t, len(topic.Partitions), max(1, int(limit)))
					for _, p := range topic.Partitions {
						seen = append(seen, fmt.Sprint(*topic.Topic, p.Partition))
					}
				}
				if resp.NextCursor == nil {
					break
				}
				cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: resp.NextCursor.Topic, Partition: resp.NextCursor.Partition}
			}
			require.Equal(t, []string{"a0", "a1", "a2", "b0", "b1", "c0"}, seen, "%d a page", limit)
		}
		missing := ask(func(req *kmsg.DescribeTopicPartitionsRequest) {
			req.ResponsePartitionLimit = 10
			req.Topics = []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: "nothing"}, {Topic: "c"}}
		})
		require.Equal(t, []int16{0, kerr.UnknownTopicOrPartition.Code}, []int16{missing.Topics[0].ErrorCode, missing.Topics[1].ErrorCode})

		gone := c.Followers("a", 0)[0]
		require.NoError(t, gone.Kill())
		c.Must(brokersim.NotInISR("a", 0, gone.ID()))
		c.Must(clustertest.MetadataPropagated)
		resp := ask(func(req *kmsg.DescribeTopicPartitionsRequest) { req.ResponsePartitionLimit = 1 })
		require.Equal(t, []int32{gone.ID()}, resp.Topics[0].Partitions[0].EligibleLeaderReplicas)
		require.Empty(t, resp.Topics[0].Partitions[0].LastKnownELR)

		last := c.Leader("a", 0)
		require.NoError(t, last.Kill())
		c.Must(brokersim.NoLeader("a", 0))
		c.Must(clustertest.MetadataPropagated)
		req := kmsg.DescribeTopicPartitionsRequest{ResponsePartitionLimit: 1}
		resp, err := req.RequestWith(t.Context(), cl.Broker(int(1+2+3-gone.ID()-last.ID()))) // the remaining broker
		require.NoError(t, err)
		require.Equal(t, []int32{last.ID()}, resp.Topics[0].Partitions[0].LastKnownELR)
	})
}
