package configs

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// effectsOnServerSideGroups covers the configs of the membership in consumer groups and share groups, and the bounds
// of all configs of groups.
var effectsOnServerSideGroups = func() (all []effect) {
	oneShard := []string{"offsets.topic.num.partitions=1"}
	for _, kind := range []string{"consumer", "share"} {
		all = append(all, effect{
			config: "group." + kind + ".heartbeat.interval.ms", value: "700", without: int32(500), with: int32(700), brokerConfigs: oneShard,
			observe: func(t *testing.T, c *brokertest.C) any {
				interval, _ := joinServerSide(t, clustertest.Client(t, c), kind, "a")
				return interval
			},
		}, effect{
			config: "group." + kind + ".session.timeout.ms", value: "2000", without: "Stable", with: "Empty", brokerConfigs: oneShard,
			observe: func(t *testing.T, c *brokertest.C) any {
				joinServerSide(t, clustertest.Client(t, c), kind, "a")
				time.Sleep(3 * time.Second)
				g, _ := c.Snapshot().Group("billing")
				return g.State
			},
		}, effect{
			config: "group." + kind + ".assignment.interval.ms", value: "5000", without: int32(3), with: int32(2), brokerConfigs: oneShard,
			observe: func(t *testing.T, c *brokertest.C) any {
				cl := clustertest.Client(t, c)
				joinServerSide(t, cl, kind, "a")
				joinServerSide(t, cl, kind, "b")
				g, _ := c.Snapshot().Group("billing")
				return g.AssignmentEpoch
			},
		}, effect{
			config: "group." + kind + ".max.size", value: "1", without: nil, with: kerr.GroupMaxSizeReached, brokerConfigs: oneShard,
			observe: func(t *testing.T, c *brokertest.C) any {
				cl := clustertest.Client(t, c)
				joinServerSide(t, cl, kind, "a")
				_, err := joinServerSide(t, cl, kind, "b")
				return err
			},
		})
		all = append(all, bounds(kind+".heartbeat.interval.ms", "6000")...)
		all = append(all, bounds(kind+".session.timeout.ms", "50000")...)
		all = append(all, bounds(kind+".assignment.interval.ms", "2000")...)
	}
	all = append(all, bounds("share.record.lock.duration.ms", "30000")...)
	all = append(all, bounds("share.delivery.count.limit", "5")...)
	all = append(all, bounds("share.partition.max.record.locks", "2000")...)
	return append(all, effect{
		config: "group.consumer.assignors", value: "range", without: "uniform", with: "range", brokerConfigs: oneShard,
		observe: func(t *testing.T, c *brokertest.C) any {
			joinServerSide(t, clustertest.Client(t, c), "consumer", "a")
			g, _ := c.Snapshot().Group("billing")
			return g.Protocol
		},
	}, effect{
		config: "group.consumer.migration.policy", value: "disabled", without: nil, with: kerr.InconsistentGroupProtocol, brokerConfigs: oneShard,
		observe: func(t *testing.T, c *brokertest.C) any {
			cl := clustertest.Client(t, c)
			joinServerSide(t, cl, "consumer", "a")
			req := kmsg.NewPtrJoinGroupRequest()
			req.Group, req.InstanceID, req.ProtocolType, req.SessionTimeoutMillis = "billing", new("b"), "consumer", 10_000
			req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: new(kmsg.ConsumerMemberMetadata).AppendTo(nil)}}
			resp, err := req.RequestWith(t.Context(), cl)
			require.NoError(t, err)
			return kerr.ErrorForCode(resp.ErrorCode)
		},
	})
}()

// bounds returns the effects of the two broker configs that bound a config of groups. By default they allow value.
func bounds(config, value string) (both []effect) {
	kind, rest, _ := strings.Cut(config, ".")
	n, _ := strconv.Atoi(value)
	for bound, tight := range map[string]int{"min": n + 1, "max": n - 1} {
		both = append(both, effect{
			config: "group." + kind + "." + bound + "." + rest, value: strconv.Itoa(tight), without: nil, with: kerr.InvalidConfig,
			observe: func(t *testing.T, c *brokertest.C) any {
				req := kmsg.NewPtrIncrementalAlterConfigsRequest()
				req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
					ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "billing",
					Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: config, Value: &value}},
				}}
				resp, err := req.RequestWith(t.Context(), clustertest.Client(t, c))
				require.NoError(t, err)
				return kerr.ErrorForCode(resp.Resources[0].ErrorCode)
			},
		})
	}
	return both
}

// joinServerSide lets a member join the group billing, and returns the heartbeat interval and the error of the response.
func joinServerSide(t *testing.T, cl *kgo.Client, kind, member string) (interval int32, _ error) {
	if kind == "share" {
		resp, err := (&kmsg.ShareGroupHeartbeatRequest{GroupID: "billing", MemberID: member, SubscribedTopicNames: []string{"orders"}}).RequestWith(t.Context(), cl)
		require.NoError(t, err)
		return resp.HeartbeatIntervalMillis, kerr.ErrorForCode(resp.ErrorCode)
	}
	resp, err := (&kmsg.ConsumerGroupHeartbeatRequest{
		Group: "billing", MemberID: member, SubscribedTopicNames: []string{"orders"}, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	}).RequestWith(t.Context(), cl)
	require.NoError(t, err)
	return resp.HeartbeatIntervalMillis, kerr.ErrorForCode(resp.ErrorCode)
}
