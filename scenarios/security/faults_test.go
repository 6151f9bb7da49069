package security

import (
	"context"
	"fmt"
	"regexp"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// withAndWithout runs a scenario with a guard, and then without it.
func withAndWithout(t *testing.T, g guard.Guard, f func(t *testing.T, c *brokertest.C), opts ...brokersim.Option) {
	t.Run("with the rule", func(t *testing.T) { virtual(t, f, opts...) })
	t.Run("without it", func(t *testing.T) {
		defer g.Remove()()
		virtual(t, f, opts...)
	})
}

// restartIsolated starts broker 2 again while it can reach only clients, and heals that after a while.
func restartIsolated(t *testing.T, c *brokertest.C, lasts time.Duration) *brokersim.Broker {
	b := cutOff(c, lasts)
	require.NoError(t, b.Kill())
	require.NoError(t, b.Start())
	return b
}

// cutOff cuts broker 2 off from the coordinator for a while.
func cutOff(c *brokertest.C, lasts time.Duration) *brokersim.Broker {
	cut := c.Net().Cut([]brokersim.End{brokersim.B(2)}, []brokersim.End{brokersim.Q(1)})
	time.AfterFunc(lasts, func() { cut.Heal() })
	return c.Broker(2)
}

func TestRestartedBroker_AcceptsTheRightPassword(t *testing.T) {
	withAndWithout(t, guard.CatchUpFirst, func(t *testing.T, c *brokertest.C) {
		_, err := connect(t, c, restartIsolated(t, c, 45*time.Second)).Login("PLAIN", "\x00ann\x00"+secret)
		if guard.CatchUpFirst.Holds() {
			require.NoError(t, err)
			require.Empty(t, reasons(t, c, event.AuthenticationFailed))
		} else {
			require.ErrorIs(t, err, kerr.SaslAuthenticationFailed)
		}
	}, brokersim.SASL("PLAIN"), brokersim.User("ann", secret))
}

func TestRestartedBroker_KnowsTheDenyACL(t *testing.T) {
	withAndWithout(t, guard.CatchUpFirst, func(t *testing.T, c *brokertest.C) {
		req := &kmsg.MetadataRequest{Version: 4, Topics: []kmsg.MetadataRequestTopic{{Topic: new("orders")}}}
		resp := do[*kmsg.MetadataResponse](t, connect(t, c, restartIsolated(t, c, 25*time.Second)), req)
		require.Equal(t, guard.CatchUpFirst.Holds(), resp.Topics[0].ErrorCode == kerr.TopicAuthorizationFailed.Code)
	}, brokersim.ACLs(brokersim.Deny("*", "all", "topic:orders")), brokersim.BrokerConfig("allow.everyone.if.no.acl.found=true"))
}

func TestRestartedBroker_ClosesTheConnectionAtLast(t *testing.T) {
	for name, security := range map[string]brokersim.Option{"open": nil, "secured": brokersim.ACLs()} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T, c *brokertest.C) {
				began := time.Now()
				requireClosed(t, connect(t, c, restartIsolated(t, c, time.Hour)))
				require.InDelta(t, 60, time.Since(began).Seconds(), 1)
			}, security)
		})
	}
}

func TestRestartedBroker_DoesNotCountTheWaitAsIdleTime(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		do[kmsg.Response](t, connect(t, c, restartIsolated(t, c, 8*time.Second)), &kmsg.ApiVersionsRequest{})
	}, brokersim.ACLs(), brokersim.BrokerConfig("connections.max.idle.ms=5000"))
}

// denied reports whether a response has an authorization error anywhere.
func denied(resp kmsg.Response) bool {
	return authorizationError.MatchString(fmt.Sprintf("%+v", resp))
}

var authorizationError = regexp.MustCompile(`ErrorCode:(29|30|31)\b`)

func aclsOf(principal string) []kmsg.DeleteACLsRequestFilter {
	return []kmsg.DeleteACLsRequestFilter{{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Principal: &principal, Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	}}
}

// forwardedRequests returns a request of each API that brokers forward, by the right that it needs. They have the oldest
// versions, which the broker converts, because TestLeastPrivilege sends the newest.
func forwardedRequests() map[brokersim.ACL][]kmsg.Request {
	return map[brokersim.ACL][]kmsg.Request{
		brokersim.Allow("ann", "create,describe", "topic:new*"): {
			&kmsg.CreateTopicsRequest{Version: 2, TimeoutMillis: 9000, Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "new", NumPartitions: 1, ReplicationFactor: 1}}},
		},
		brokersim.Allow("ann", "delete", "topic:orders"): {&kmsg.DeleteTopicsRequest{Version: 1, TimeoutMillis: 9000, TopicNames: []string{"orders"}}},
		brokersim.Allow("ann", "alter", "topic:orders"): {
			&kmsg.CreatePartitionsRequest{TimeoutMillis: 9000, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "orders", Count: 2}}},
		},
		brokersim.Allow("ann", "alter-configs", "topic:orders"): {
			&kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders"}}},
			&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders"}}},
		},
		brokersim.Allow("ann", "alter-configs", "cluster"): {&kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{}}}},
		brokersim.Allow("ann", "describe", "cluster"):      {&kmsg.ListPartitionReassignmentsRequest{TimeoutMillis: 9000}, &kmsg.DescribeQuorumRequest{}},
		brokersim.Allow("ann", "alter", "cluster"): {
			&kmsg.CreateACLsRequest{Version: 1, Creations: []kmsg.CreateACLsRequestCreation{{
				ResourceType: kmsg.ACLResourceTypeCluster, ResourceName: "kafka-cluster", ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
				Principal: "User:bob", Host: "*", Operation: kmsg.ACLOperationAll, PermissionType: kmsg.ACLPermissionTypeAllow,
			}}},
			&kmsg.DeleteACLsRequest{Version: 1, Filters: aclsOf("User:bob")},
			&kmsg.AlterUserSCRAMCredentialsRequest{Deletions: []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: "bob", Mechanism: 1}}},
			&kmsg.ElectLeadersRequest{TimeoutMillis: 9000, Topics: []kmsg.ElectLeadersRequestTopic{{Topic: "orders", Partitions: []int32{0}}}},
			&kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: 9000},
			&kmsg.UpdateFeaturesRequest{TimeoutMillis: 9000},
			&kmsg.UnregisterBrokerRequest{BrokerID: 9},
		},
	}
}

// sendWhileStale changes the ACLs while broker 2 is cut off, and then sends it a request before the cut heals.
func sendWhileStale(t *testing.T, c *brokertest.C, change func(context.Context, ...brokersim.ACL) error, right brokersim.ACL, req kmsg.Request) kmsg.Response {
	cut := c.Net().Cut([]brokersim.End{brokersim.B(2)}, []brokersim.End{brokersim.Q(1)})
	require.NoError(t, change(t.Context(), right))
	defer c.Must(brokersim.All(brokersim.FullISR(), clustertest.MetadataPropagated))
	defer cut.Heal()
	defer time.AfterFunc(100*time.Millisecond, func() { cut.Heal() }).Stop()
	return do[kmsg.Response](t, login(t, c, c.Broker(2), "ann"), req)
}

func TestForwardedRequest_NeedsTheCurrentRight(t *testing.T) {
	for right, requests := range forwardedRequests() {
		t.Run(right.String(), func(t *testing.T) {
			withAndWithout(t, guard.CoordinatorAuthorizes, func(t *testing.T, c *brokertest.C) {
				for _, req := range requests {
					name, current := kmsg.NameForKey(req.Key()), guard.CoordinatorAuthorizes.Holds()
					require.Equal(t, !current, denied(sendWhileStale(t, c, c.Grant, right, req)), "%s after the grant", name)
					require.Equal(t, current, denied(sendWhileStale(t, c, c.Revoke, right, req)), "%s after the revocation", name)
				}
			}, tokens, brokersim.ACLs())
		})
	}
}

func TestAutoCreation_NeedsTheCurrentRight(t *testing.T) {
	create := brokersim.Allow("ann", "create", "topic:new")
	withAndWithout(t, guard.CoordinatorAuthorizes, func(t *testing.T, c *brokertest.C) {
		req := &kmsg.MetadataRequest{Version: 1, Topics: []kmsg.MetadataRequestTopic{{Topic: new("new")}}}
		require.Equal(t, guard.CoordinatorAuthorizes.Holds(), denied(sendWhileStale(t, c, c.Revoke, create, req)))
	}, tokens, brokersim.ACLs(create, brokersim.Allow("ann", "describe", "topic:new")), brokersim.BrokerConfig("auto.create.topics.enable=true"))
}

// A client deletes its own right, and the active coordinator dies before its response arrives.
func TestForwardedRetry_GetsTheFirstResult(t *testing.T) {
	withAndWithout(t, guard.RetryKeepsRights, func(t *testing.T, c *brokertest.C) {
		active := c.Coordinator().Active()
		c.Net().OneWay([]brokersim.End{brokersim.Q(active.ID())}, []brokersim.End{brokersim.B(1)})
		time.AfterFunc(100*time.Millisecond, func() { _ = active.Kill() })
		req := &kmsg.DeleteACLsRequest{Version: 3, Filters: aclsOf("User:ann")}
		resp := do[*kmsg.DeleteACLsResponse](t, login(t, c, c.Broker(1), "ann"), req)
		require.Equal(t, !guard.RetryKeepsRights.Holds(), denied(resp))
		require.Equal(t, guard.RetryKeepsRights.Holds(), len(resp.Results[0].MatchingACLs) == 1)
	}, brokersim.Coordinators(3), tokens, brokersim.ACLs(brokersim.Allow("ann", "alter", "cluster")))
}

// retryAfterSnapshot sends a request as ann, whose first response is lost. The coordinator then takes a snapshot and
// starts again from it, before the broker's retry arrives.
func retryAfterSnapshot[R kmsg.Response](t *testing.T, c *brokertest.C, req kmsg.Request) R {
	active, conn := c.Coordinator().Active(), login(t, c, c.Broker(1), "ann")
	cut := c.Net().OneWay([]brokersim.End{brokersim.Q(active.ID())}, []brokersim.End{brokersim.B(1)})
	other := franz.Client(t, c.Operator("admin")).Broker(2)
	var restart sync.WaitGroup
	defer restart.Wait()
	restart.Go(func() {
		time.Sleep(100 * time.Millisecond)
		for i := range 10 {
			_, _ = other.Request(t.Context(), creation(fmt.Sprint("filler", i), 1))
		}
		time.Sleep(3 * time.Second) // Raft considers a snapshot at least every 2 seconds.
		_ = active.Kill()
		cut.Heal()
		_ = active.Start()
	})
	return do[R](t, conn, req)
}

func TestForwardedRetry_AfterASnapshot(t *testing.T) {
	for name, test := range map[string]struct {
		topics []string // "missing" has the id of no topic
		want   []int16
	}{
		"allowed":       {[]string{"orders"}, []int16{0}},
		"partly denied": {[]string{"other", "orders"}, []int16{0, kerr.TopicAuthorizationFailed.Code}},
		"ambiguous":     {[]string{"missing", "orders"}, []int16{kerr.RequestTimedOut.Code, kerr.RequestTimedOut.Code}},
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T, c *brokertest.C) {
				ids := map[string][16]byte{"missing": {1}}
				for _, topic := range do[*kmsg.MetadataResponse](t, login(t, c, c.Broker(1), "ann"), &kmsg.MetadataRequest{Version: 12}).Topics {
					ids[*topic.Topic] = topic.TopicID
				}
				req := &kmsg.DeleteTopicsRequest{Version: 6, TimeoutMillis: 20_000}
				for _, name := range test.topics {
					req.Topics = append(req.Topics, kmsg.DeleteTopicsRequestTopic{TopicID: ids[name]})
				}
				var got []int16
				for _, topic := range retryAfterSnapshot[*kmsg.DeleteTopicsResponse](t, c, req).Topics {
					got = append(got, topic.ErrorCode)
					require.True(t, topic.ErrorCode != 0 || topic.TopicID == ids["orders"])
				}
				require.Equal(t, test.want, got)
			}, tokens, brokersim.SnapshotEvery(2), brokersim.Topic("other", 1, 1),
				brokersim.ACLs(brokersim.Allow("ann", "delete", "topic:orders"), brokersim.Allow("ann", "describe", "topic:other")))
		})
	}
	t.Run("of the client's own right", func(t *testing.T) {
		virtual(t, func(t *testing.T, c *brokertest.C) {
			resp := retryAfterSnapshot[*kmsg.DeleteACLsResponse](t, c, &kmsg.DeleteACLsRequest{Version: 3, Filters: aclsOf("User:ann")})
			require.Len(t, resp.Results[0].MatchingACLs, 1)
		}, tokens, brokersim.SnapshotEvery(2), brokersim.ACLs(brokersim.Allow("ann", "alter", "cluster")))
	})
}

func TestAlterConfigs_PartlyDenied(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		set := []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: new("5000")}}
		began := time.Now()
		resp := do[*kmsg.IncrementalAlterConfigsResponse](t, login(t, c, c.Broker(1), "ann"), &kmsg.IncrementalAlterConfigsRequest{
			Resources: []kmsg.IncrementalAlterConfigsRequestResource{
				{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "other", Configs: set},
				{ResourceType: kmsg.ConfigResourceTypeBrokerLogger, ResourceName: "1"},
				{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders", Configs: set},
			},
		})
		var got []string
		for _, r := range resp.Resources {
			got = append(got, fmt.Sprint(r.ResourceName, " ", r.ErrorCode))
		}
		require.Equal(t, []string{"other 29", "1 31", "orders 0"}, got)
		require.Less(t, time.Since(began), time.Second, "the broker must not wait for the denied change")
	}, tokens, brokersim.Topic("other", 1, 1), brokersim.ACLs(brokersim.Allow("ann", "alter-configs", "topic:orders")))
}
