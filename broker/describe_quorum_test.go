package broker

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func describeQuorumRequest(topic string, partitions ...int32) *kmsg.DescribeQuorumRequest {
	t := kmsg.NewDescribeQuorumRequestTopic()
	t.Topic = topic
	for _, n := range partitions {
		t.Partitions = append(t.Partitions, kmsg.DescribeQuorumRequestTopicPartition{Partition: n})
	}
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = append(req.Topics, t)
	return req
}

// Any broker tells a client which coordinator nodes vote, and which of them is active, also after
// that has changed.
func TestClientsCanDescribeTheQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2)
		client := c.kgo()
		defer closeKgo(client)
		ask := func() (leader int32) {
			resp, err := describeQuorumRequest(metadataTopic, 0).RequestWith(t.Context(), client)
			require.NoError(t, err)
			require.Zero(t, resp.ErrorCode)
			p := resp.Topics[0].Partitions[0]
			require.Zero(t, p.ErrorCode)
			require.Positive(t, p.HighWatermark)
			var voters []int32
			for _, v := range p.CurrentVoters {
				voters = append(voters, v.ReplicaID)
			}
			slices.Sort(voters)
			require.Equal(t, []int32{1, 2, 3}, voters)
			require.Len(t, resp.Nodes, 3)
			require.Equal(t, kmsg.DescribeQuorumResponseNodeListener{Name: "CONTROLLER", Host: "coordinator-1", Port: 9090}, resp.Nodes[0].Listeners[0])
			require.NotNil(t, c.coordinators[p.LeaderID].coordinator)
			return p.LeaderID
		}
		first := ask()
		c.kill(c.coordinators[first])
		require.NotEqual(t, first, ask())

		c.createTopic("orders", [][]int32{{1}})
		time.Sleep(time.Second)
		resp, err := describeQuorumRequest(metadataTopic, 0).RequestWith(t.Context(), client)
		require.NoError(t, err)
		p := resp.Topics[0].Partitions[0]
		for _, v := range p.CurrentVoters {
			require.Equal(t, v.ReplicaID != first, v.LogEndOffset == p.HighWatermark, "only the dead node lags")
		}
		require.Len(t, p.Observers, 2)
		require.Equal(t, p.HighWatermark, p.Observers[1].LogEndOffset)
	})
}

// Kafka leaves both error messages at their default, which is empty and not null.
func TestDescribeQuorumSucceedsWithEmptyErrorMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		req := describeQuorumRequest(metadataTopic, 0)
		req.Version = 2
		resp := mustRequest[*kmsg.DescribeQuorumResponse](t, c.client(1), req)
		require.Equal(t, kmsg.StringPtr(""), resp.ErrorMessage)
		require.Equal(t, kmsg.StringPtr(""), resp.Topics[0].Partitions[0].ErrorMessage)
	})
}

func TestDescribeQuorumKnowsOnlyTheMetadataLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		for version := range int16(3) {
			for _, req := range []*kmsg.DescribeQuorumRequest{
				describeQuorumRequest("orders", 0), describeQuorumRequest(metadataTopic, 1), describeQuorumRequest(metadataTopic, 0, 1),
			} {
				req.Version = version
				resp := mustRequest[*kmsg.DescribeQuorumResponse](t, c.client(1), req)
				require.Zero(t, resp.ErrorCode)
				require.Len(t, resp.Topics[0].Partitions, len(req.Topics[0].Partitions))
				for _, p := range resp.Topics[0].Partitions {
					require.Equal(t, kerr.UnknownTopicOrPartition.Code, p.ErrorCode)
					require.Equal(t, version >= 2, p.ErrorMessage != nil)
				}
			}
		}
	})
}
