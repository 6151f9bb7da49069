package configs

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
)

// effectsOnGroups covers the configs that affect group membership and the storage and retention of committed offsets.
var effectsOnGroups = []effect{
	{
		config: "group.initial.rebalance.delay.ms", value: "7000", without: time.Duration(0), with: 7 * time.Second,
		observe: func(t *testing.T, c *brokertest.C) any {
			cl := clustertest.Client(t, c)
			joinAs(t, cl, "first", "", 10*time.Second) // __consumer_offsets exists now
			began := time.Now()
			require.Empty(t, joinAs(t, cl, "billing", "a", 10*time.Second))
			return time.Since(began).Round(time.Second)
		},
	},
	{
		config: "group.min.session.timeout.ms", value: "1000", without: "INVALID_SESSION_TIMEOUT", with: "",
		observe: func(t *testing.T, c *brokertest.C) any {
			return joinAs(t, clustertest.Client(t, c), "billing", "a", time.Second)
		},
	},
	{
		config: "group.max.session.timeout.ms", value: "20000", without: "", with: "INVALID_SESSION_TIMEOUT",
		observe: func(t *testing.T, c *brokertest.C) any {
			return joinAs(t, clustertest.Client(t, c), "billing", "a", 21*time.Second)
		},
	},
	{
		config: "group.max.size", value: "1", without: "", with: "GROUP_MAX_SIZE_REACHED",
		observe: func(t *testing.T, c *brokertest.C) any {
			cl := clustertest.Client(t, c)
			require.Empty(t, joinAs(t, cl, "billing", "a", 10*time.Second))
			return joinAs(t, cl, "billing", "b", 10*time.Second) // if b is admitted, its join waits until a's session expires
		},
	},
	{
		config: "offsets.topic.num.partitions", value: "7", without: 50, with: 7,
		observe: func(t *testing.T, c *brokertest.C) any { return len(offsetsTopic(t, c).Partitions) },
	},
	{
		config: "offsets.topic.replication.factor", value: "1", brokers: 2, without: 2, with: 1,
		observe: func(t *testing.T, c *brokertest.C) any { return len(offsetsTopic(t, c).Partitions[0].Replicas) },
	},
	{
		config: "offsets.retention.minutes", value: "3", without: "kept", with: "forgotten",
		observe: func(t *testing.T, c *brokertest.C) any {
			require.Empty(t, commitAs(t, c, ""))
			time.Sleep(2 * time.Minute)
			require.Equal(t, "kept", offsetAfter(t, c, 0))
			return offsetAfter(t, c, 12*time.Minute) // expired offsets are looked for every ten minutes
		},
	},
	{
		// An offset that expires at once is gone only when the next check finds it.
		config: "offsets.retention.check.interval.ms", value: "5000", without: "kept", with: "forgotten",
		observe: func(t *testing.T, c *brokertest.C) any {
			expireAtOnce(t, c)
			c.CreateTopic("other", 1, 1)
			_, err := kadm.NewClient(clustertest.Client(t, c)).DeleteTopic(t.Context(), "other") // removing its offsets must not trigger the expiry check
			require.NoError(t, err)
			return offsetAfter(t, c, 10*time.Second)
		},
	},
	{
		config: "offset.metadata.max.bytes", value: "10", without: "", with: "OFFSET_METADATA_TOO_LARGE",
		observe: func(t *testing.T, c *brokertest.C) any { return commitAs(t, c, strings.Repeat("x", 11)) },
	},
}

// joinAs joins a group as a member that never sends heartbeats, and returns the error's name.
func joinAs(t *testing.T, cl *kgo.Client, group, name string, session time.Duration) string {
	t.Helper()
	req := kmsg.NewPtrJoinGroupRequest()
	req.Group, req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = group, int32(session.Milliseconds()), 60_000
	req.ProtocolType, req.Protocols = "consumer", []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: []byte(name)}}
	for {
		resp, err := req.RequestWith(t.Context(), cl)
		require.NoError(t, err)
		err = kerr.ErrorForCode(resp.ErrorCode)
		if err != kerr.MemberIDRequired || name == "" {
			return errorName(err)
		}
		req.MemberID = resp.MemberID
	}
}

// offsetsTopic makes the cluster create __consumer_offsets, and returns what it looks like.
func offsetsTopic(t *testing.T, c *brokertest.C) kadm.TopicDetail {
	t.Helper()
	commitAs(t, c, "")
	topics, err := kadm.NewClient(clustertest.Client(t, c)).ListTopicsWithInternal(t.Context())
	require.NoError(t, err)
	require.Contains(t, topics, metadata.OffsetsTopic)
	return topics[metadata.OffsetsTopic]
}

// commitAs commits an offset of orders-0 without being a group member, with note as its metadata, and returns the
// error's name.
func commitAs(t *testing.T, c *brokertest.C, note string) string {
	t.Helper()
	var offsets kadm.Offsets
	offsets.Add(kadm.Offset{Topic: "orders", At: 0, LeaderEpoch: -1, Metadata: note})
	committed, err := kadm.NewClient(clustertest.Client(t, c)).CommitOffsets(t.Context(), "billing", offsets)
	require.NoError(t, err)
	return errorName(committed.Error())
}

// expireAtOnce commits an offset of orders-0 that expires at once, as old clients could.
func expireAtOnce(t *testing.T, c *brokertest.C) {
	t.Helper()
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Group, req.Generation, req.RetentionTimeMillis = "billing", -1, 0
	req.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{LeaderEpoch: -1}}}}
	resp, err := req.RequestWith(t.Context(), clustertest.Client(t, c, kgo.MaxVersions(kversion.V2_0_0())))
	require.NoError(t, err)
	require.Zero(t, resp.Topics[0].Partitions[0].ErrorCode)
	c.Must(brokersim.CommittedOffset("billing", "orders", 0, 0))
}

// offsetAfter lets time pass and says whether the offset is still there.
func offsetAfter(t *testing.T, c *brokertest.C, while time.Duration) string {
	t.Helper()
	time.Sleep(while)
	offsets, err := kadm.NewClient(clustertest.Client(t, c)).FetchOffsets(context.WithoutCancel(t.Context()), "billing")
	require.NoError(t, err)
	if _, ok := offsets.Lookup("orders", 0); ok {
		return "kept"
	}
	return "forgotten"
}
