package configs

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// A topic's config overrides the broker defaults however often those change. This holds in DescribeConfigs, in the log's
// behaviour, and after a restart.
func TestKAFKA9254_DefaultKeepsOverrides(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.BrokerConfig("message.max.bytes=9000"),
			brokersim.Topic("orders", 1, 1, "max.message.bytes=5000"), brokersim.Topic("bills", 1, 1))
		admin := kadm.NewClient(clustertest.Client(t, c))
		requireOverride := func() {
			t.Helper()
			time.Sleep(time.Millisecond) // leaders apply a config change on another goroutine
			require.NoError(t, write(t, c, &kgo.Record{Topic: "orders", Value: make([]byte, 4000)}))
			require.ErrorIs(t, write(t, c, &kgo.Record{Topic: "bills", Value: make([]byte, 4000)}), kerr.MessageTooLarge)
		}
		for i, brokers := range [][]int32{nil, nil, {1}} {
			change := []kadm.AlterConfig{{Name: "message.max.bytes", Value: new(fmt.Sprint(1000 * (i + 1)))}}
			require.NoError(t, alterError(admin.AlterBrokerConfigs(t.Context(), change, brokers...)))
			requireOverride()
		}
		clustertest.RestartAll(t, c, (*brokersim.Node).Kill, (*brokersim.Broker).Kill)
		c.Must(brokersim.FullISR())
		requireOverride()

		req := kmsg.DescribeConfigsRequest{IncludeSynonyms: true, Resources: []kmsg.DescribeConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders", ConfigNames: []string{"max.message.bytes"}},
		}}
		resp, err := req.RequestWith(t.Context(), clustertest.Client(t, c))
		require.NoError(t, err)
		var layers []string
		for _, s := range resp.Resources[0].Configs[0].ConfigSynonyms {
			layers = append(layers, fmt.Sprintf("%d %s=%s", s.Source, s.Name, *s.Value))
		}
		require.Equal(t, []string{
			"1 max.message.bytes=5000", "2 message.max.bytes=3000", "3 message.max.bytes=2000", "4 message.max.bytes=9000", "5 message.max.bytes=1048588",
		}, layers)
	})
}

// When cleanup.policy switches between delete and compact, each key keeps its last value, and the cleaner runs only
// while the policy is compact.
func TestKIP71_PolicyThereAndBack(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.BrokerConfig("log.cleaner.backoff.ms=500"),
			brokersim.Topic("orders", 1, 1, "segment.bytes=2000", "min.cleanable.dirty.ratio=0.01"))
		last, kept := map[string]string{}, 0
		for round, policy := range []string{"delete", "compact", "delete", "compact"} {
			change := []kadm.AlterConfig{{Name: "cleanup.policy", Value: &policy}}
			require.NoError(t, alterError(kadm.NewClient(clustertest.Client(t, c)).AlterTopicConfigs(t.Context(), change, "orders")))
			var records []*kgo.Record
			for i, key := range []string{fmt.Sprint("only in ", round), "a", "b", "a", "b", "a", "b", "a", "b"} {
				last[key] = fmt.Sprint(round, i, strings.Repeat("x", 450))
				records = append(records, kgo.KeyStringRecord(key, last[key]))
			}
			require.NoError(t, write(t, c, records...))
			clustertest.RestartAll(t, c, (*brokersim.Node).Kill, (*brokersim.Broker).Kill)
			c.Must(brokersim.FullISR())
			time.Sleep(2 * time.Second)

			remaining, found := clustertest.RemainingRecords(t, c), map[string]string{}
			for _, r := range remaining {
				found[string(r.Key)] = string(r.Value)
			}
			require.Equal(t, last, found, "round %d", round)
			if policy == "delete" {
				require.Len(t, remaining, kept+len(records), "round %d", round)
			} else {
				require.LessOrEqual(t, len(remaining), len(last)+3, "round %d: each key once, and the active segment", round)
			}
			kept = len(remaining)
		}
	})
}

// Loggers, client metrics and groups can be described, and have nothing to set.
func TestResourcesWithoutConfigs(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1))
		broker := clustertest.Client(t, c).Broker(1)
		for _, r := range []struct {
			kind                  kmsg.ConfigResourceType
			name, config          string
			describe, set, delete error
		}{
			{kmsg.ConfigResourceTypeClientMetrics, "all", "interval.ms", nil, kerr.InvalidRequest, nil},
			{kmsg.ConfigResourceTypeBrokerLogger, "1", "kafka", nil, kerr.InvalidConfig, kerr.InvalidConfig},
			{kmsg.ConfigResourceTypeBrokerLogger, "2", "kafka", kerr.InvalidRequest, kerr.InvalidRequest, kerr.InvalidRequest},
			{kmsg.ConfigResourceTypeGroupConfig, "", "x", kerr.InvalidRequest, kerr.InvalidRequest, kerr.InvalidRequest},
		} {
			describe := kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: r.kind, ResourceName: r.name}}}
			described, err := describe.RequestWith(t.Context(), broker)
			require.NoError(t, err)
			require.Equal(t, r.describe, kerr.ErrorForCode(described.Resources[0].ErrorCode), r)
			require.Empty(t, described.Resources[0].Configs)
			for op, want := range map[kmsg.IncrementalAlterConfigOp]error{kmsg.IncrementalAlterConfigOpSet: r.set, kmsg.IncrementalAlterConfigOpDelete: r.delete} {
				alter := kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
					ResourceType: r.kind, ResourceName: r.name,
					Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: r.config, Op: op, Value: new("50000")}},
				}}}
				resp, err := alter.RequestWith(t.Context(), broker)
				require.NoError(t, err)
				answer := resp.Resources[0]
				require.Equal(t, want, kerr.ErrorForCode(answer.ErrorCode), "%v, %v", r, op)
				if answer.ErrorCode == kerr.InvalidConfig.Code {
					require.Contains(t, *answer.ErrorMessage, r.config)
				}
			}
		}
	})
}
