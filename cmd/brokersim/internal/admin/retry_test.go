package admin

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// inStrictShell runs f with a strict cluster, in which each broker leads one partition of orders.
func inStrictShell(t *testing.T, f func(terminal, *brokertest.C)) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Strict(), brokersim.Coordinators(1), brokersim.Topic("orders", 3, 3),
			brokersim.BrokerConfig("offsets.topic.num.partitions=1", "share.coordinator.state.topic.num.partitions=1"))
		f(terminal{t, Env{Cluster: c.Cluster}, nil}, c)
	})
}

func TestStrict_SubcommandsWorkOnAFreshCluster(t *testing.T) {
	for line, want := range map[string]string{
		"consume orders -g billing":              "pizza",
		"group reset billing -t orders --to end": "orders",
	} {
		t.Run(line, func(t *testing.T) {
			inStrictShell(t, func(s terminal, _ *brokertest.C) {
				s.ok("produce orders pizza")
				require.Contains(s, s.ok(line), want)
			})
		})
	}
}

// fillGroups gives orders a record, and creates the group billing and the share group workers.
func fillGroups(s terminal, c *brokertest.C) {
	s.ok("produce orders pizza -p 0")
	admin := kadm.NewClient(clustertest.Client(s, c))
	var start kadm.Offsets
	start.AddOffset("orders", 0, 0, -1)
	c.Eventually("both groups exist", func() bool {
		results, err := admin.AlterShareGroupOffsets(s.Context(), "workers", start)
		return err == nil && results["orders"][0] == nil && admin.CommitAllOffsets(s.Context(), "billing", start) == nil
	})
}

// afterDeath has command lines, and a pattern for the output of each.
var afterDeath = map[string]string{
	"status":                     "under-replicated",
	"topic list":                 "orders",
	"topic describe orders":      `(?m)^orders .* 0 +[01]$`,
	"topic create new -p 3 -r 2": "created",
	"topic alter orders -c retention.ms=99999":               "99999",
	"topic delete orders":                                    "deleted",
	"produce orders pasta -p 0":                              "orders +1",
	"consume orders":                                         "pizza",
	"consume orders -g billing":                              "pizza",
	"group list":                                             "(?s)billing.*workers",
	"group describe billing":                                 "billing is Empty",
	"group describe workers":                                 "workers is Empty",
	"group reset billing --to end":                           "orders +0 +0 +1",
	"group reset workers --to end":                           "orders +0 +0 +1",
	"group reset new -t orders --to end":                     "orders +0 +- +1",
	"group delete billing":                                   "deleted",
	"group delete workers":                                   "deleted",
	"config get":                                             "log.retention",
	"config set log.retention.ms=99999":                      "99999",
	"config set -g workers share.auto.offset.reset=earliest": "earliest",
	"reassign orders-0 --cancel":                             "not moving",
}

// A strict cluster advertises a dead broker until its session has expired. A killed broker refuses connections, and the
// others do not respond.
func TestStrict_SubcommandsWorkJustAfterABrokerHasDied(t *testing.T) {
	for death, die := range map[string]func(*brokersim.Broker) error{
		"kill":      (*brokersim.Broker).Kill,
		"power off": (*brokersim.Broker).PowerOff,
		"pause":     func(b *brokersim.Broker) error { b.Pause(); return nil },
	} {
		for line, want := range afterDeath {
			for id := int32(1); id <= 3; id++ {
				t.Run(fmt.Sprintf("%s/%s/%d", death, line, id), func(t *testing.T) {
					testmain.OneIn(t, 6)
					inStrictShell(t, func(s terminal, c *brokertest.C) {
						fillGroups(s, c)
						require.NoError(s, die(c.Broker(id)))
						began := time.Now()
						require.Regexp(s, want, s.ok(line))
						require.Less(s, time.Since(began), 15*time.Second)
					})
				})
			}
		}
	}
}

func TestStrict_AChangedTopicIsKnownToASlowBroker(t *testing.T) {
	inStrictShell(t, func(s terminal, c *brokertest.C) {
		quorum := []brokersim.End{brokersim.Q(1)}
		require.NoError(s, c.Net().Latency([]brokersim.End{brokersim.B(2)}, quorum, 50*time.Millisecond, 0).Err())
		partitionsAtBroker2 := func() int {
			req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new("new")}}}
			resp, err := req.RequestWith(s.Context(), clustertest.Client(s, c).SeedBrokers()[1])
			require.NoError(s, err)
			return len(resp.Topics[0].Partitions)
		}
		s.ok("topic create new -p 1")
		require.Equal(s, 1, partitionsAtBroker2())
		s.ok("topic alter new -p 2")
		require.Equal(s, 2, partitionsAtBroker2())
		s.ok("topic delete new")
		require.Zero(s, partitionsAtBroker2())
	})
}

func TestRetry_ATimeoutNamesTheLastError(t *testing.T) {
	inStrictShell(t, func(s terminal, c *brokertest.C) {
		require.NoError(s, c.Broker(2).Kill())
		s.fails(1, "group list --timeout 3s", "connection refused) after 3s")
	})
}

func TestStrict_TooFewBrokersForAGroupAreNamed(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Strict(), brokersim.Brokers(1), brokersim.Topic("orders", 1, 1))
		terminal{t, Env{Cluster: c.Cluster}, nil}.fails(1, "consume orders -g billing", "offsets.topic.replication.factor")
	})
}

func TestSilentBroker_IsUsedOnceItResponds(t *testing.T) {
	inStrictShell(t, func(s terminal, c *brokertest.C) {
		c.Broker(2).Pause()
		began := time.Now()
		time.AfterFunc(4*time.Second, c.Broker(2).Resume)
		s.ok("group list")
		require.InDelta(s, 4.5, time.Since(began).Seconds(), 0.5)
	})
}
