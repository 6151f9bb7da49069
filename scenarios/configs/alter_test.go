package configs

import (
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// An operator changes configs one by one, and sees at each step where their values come from.
func TestConfigPrecedence(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3), brokersim.BrokerConfig("log.retention.ms=4000000"))
		admin := kadm.NewClient(clustertest.Client(t, c))
		value := func(n string) *string { return &n }
		onTopic := func(changes ...kadm.AlterConfig) error {
			return alterError(admin.AlterTopicConfigs(t.Context(), changes, "orders"))
		}
		requireRetention := func(want string, source kmsg.ConfigSource) {
			t.Helper()
			c.Must(clustertest.MetadataPropagated) // another broker than the one that handled the change may describe it
			described, err := admin.DescribeTopicConfigs(t.Context(), "orders")
			require.NoError(t, err)
			for _, config := range described[0].Configs {
				if config.Key == "retention.ms" {
					require.Equal(t, want, *config.Value)
					require.Equal(t, source, config.Source)
				}
			}
		}
		requireRetention("4000000", kmsg.ConfigSourceStaticBrokerConfig)
		require.NoError(t, alterError(admin.AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{{Name: "log.retention.ms", Value: value("3000000")}})))
		requireRetention("3000000", kmsg.ConfigSourceDynamicDefaultBrokerConfig)
		require.NoError(t, onTopic(kadm.AlterConfig{Name: "retention.ms", Value: value("1000000")}))
		requireRetention("1000000", kmsg.ConfigSourceDynamicTopicConfig)

		clustertest.RestartAll(t, c, (*brokersim.Node).Kill, (*brokersim.Broker).Kill)
		c.Must(brokersim.FullISR())
		requireRetention("1000000", kmsg.ConfigSourceDynamicTopicConfig)

		require.NoError(t, onTopic(kadm.AlterConfig{Op: kadm.DeleteConfig, Name: "retention.ms"}))
		requireRetention("3000000", kmsg.ConfigSourceDynamicDefaultBrokerConfig)
		require.NoError(t, alterError(admin.AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{{Op: kadm.DeleteConfig, Name: "log.retention.ms"}})))
		requireRetention("4000000", kmsg.ConfigSourceStaticBrokerConfig)
	})
}

// An invalid resource fails with an error message and does not affect the others. ValidateOnly changes nothing.
func TestInvalidConfigChangesAreRejected(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3), brokersim.Topic("bills", 1, 3))
		cl := clustertest.Client(t, c)
		offset := c.Snapshot().Offset
		set := func(kind kmsg.ConfigResourceType, name string, pairs ...string) kmsg.IncrementalAlterConfigsRequestResource {
			r := kmsg.NewIncrementalAlterConfigsRequestResource()
			r.ResourceType, r.ResourceName = kind, name
			for i := 0; i < len(pairs); i += 2 {
				config := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
				config.Name, config.Value = pairs[i], &pairs[i+1]
				r.Configs = append(r.Configs, config)
			}
			return r
		}
		ask := func(validate bool, resources ...kmsg.IncrementalAlterConfigsRequestResource) (codes []error) {
			req := kmsg.NewPtrIncrementalAlterConfigsRequest()
			req.Resources, req.ValidateOnly = resources, validate
			resp, err := cl.Broker(1).Request(t.Context(), req)
			require.NoError(t, err)
			for i, r := range resp.(*kmsg.IncrementalAlterConfigsResponse).Resources {
				require.Equal(t, resources[i].ResourceName, r.ResourceName)
				require.Equal(t, r.ErrorCode == 0, r.ErrorMessage == nil)
				codes = append(codes, kerr.ErrorForCode(r.ErrorCode))
			}
			return codes
		}
		const topic, broker = kmsg.ConfigResourceTypeTopic, kmsg.ConfigResourceTypeBroker
		odd := set(topic, "orders", "retention.ms", "1")
		odd.Configs[0].Op = 7
		none := set(topic, "orders", "retention.ms", "1")
		none.Configs[0].Value = nil
		for what, c := range map[string]struct {
			resource kmsg.IncrementalAlterConfigsRequestResource
			code     *kerr.Error
		}{
			"no such topic":         {set(topic, "nothing", "retention.ms", "1"), kerr.UnknownTopicOrPartition},
			"no such config":        {set(topic, "orders", "color", "red"), kerr.InvalidConfig},
			"a wrong value":         {set(topic, "orders", "retention.ms", "soon"), kerr.InvalidConfig},
			"a config twice":        {set(topic, "orders", "retention.ms", "1", "retention.ms", "2"), kerr.InvalidRequest},
			"no value":              {none, kerr.InvalidRequest},
			"no such operation":     {odd, kerr.InvalidRequest},
			"another broker":        {set(broker, "2", "log.retention.ms", "1"), kerr.InvalidRequest},
			"a static config":       {set(broker, "1", "num.partitions", "3"), kerr.InvalidRequest},
			"the cluster's options": {set(0, "", "min.insync.replicas", "1"), kerr.InvalidRequest},
		} {
			require.Equal(t, []error{c.code, nil}, ask(true, c.resource, set(topic, "bills", "retention.ms", "1000")), what)
		}
		require.Equal(t, []error{nil}, ask(true, set(topic, "orders", "retention.ms", "1000")))
		require.Equal(t, []error{kerr.InvalidRequest, kerr.InvalidRequest}, ask(false, set(topic, "orders", "retention.ms", "1"), set(topic, "orders", "segment.ms", "1")))
		require.Equal(t, offset, c.Snapshot().Offset, "nothing was changed")
	})
}

// AlterConfigs, unlike IncrementalAlterConfigs, replaces all dynamic configs of the resource.
func TestAlterConfigsReplaces(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "retention.ms=1000000", "segment.ms=2000000"))
		cl := clustertest.Client(t, c)
		value := "3000000"
		require.NoError(t, alterError(kadm.NewClient(cl).AlterTopicConfigsState(t.Context(), []kadm.AlterConfig{{Name: "segment.ms", Value: &value}}, "orders")))
		c.Must(clustertest.MetadataPropagated)
		described, err := kadm.NewClient(cl).DescribeTopicConfigs(t.Context(), "orders")
		require.NoError(t, err)
		set := map[string]string{}
		for _, config := range described[0].Configs {
			if config.Source == kmsg.ConfigSourceDynamicTopicConfig {
				set[config.Key] = *config.Value
			}
		}
		require.Equal(t, map[string]string{"segment.ms": value}, set)
	})
}

// Raising min.insync.replicas rejects the next record, and lowering it accepts the next one, without a restart.
func TestMinISRWhileOrdersFlow(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		cl := clustertest.Client(t, c, kgo.RecordRetries(0), kgo.DisableIdempotentWrite())
		admin := kadm.NewClient(cl)
		require.NoError(t, c.Followers("orders", 0)[0].Kill())
		c.Must(brokersim.NotInISR("orders", 0, c.Followers("orders", 0)[0].ID()))
		for _, step := range slices.Repeat([]struct {
			min  string
			fits bool
		}{{"2", true}, {"3", false}, {"1", true}}, testmain.Amount(1, 300)) {
			require.NoError(t, alterError(admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "min.insync.replicas", Value: &step.min}}, "orders")))
			c.Must(clustertest.MetadataPropagated)
			err := cl.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("x")}).FirstErr()
			require.Equal(t, step.fits, err == nil, "%s: %v", step.min, err)
			require.True(t, step.fits || errors.Is(err, kerr.NotEnoughReplicas), err)
		}
	})
}

func TestListedConfigResources(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		cl := clustertest.Client(t, c)
		list := func(version int16, types ...int8) (names []string, code int16) {
			req := kmsg.NewPtrListConfigResourcesRequest()
			req.ResourceTypes, req.Version = types, version
			resp, err := cl.Request(t.Context(), req)
			require.NoError(t, err)
			for _, r := range resp.(*kmsg.ListConfigResourcesResponse).ConfigResources {
				names = append(names, r.Name)
			}
			return names, resp.(*kmsg.ListConfigResourcesResponse).ErrorCode
		}
		names, _ := list(1)
		require.Equal(t, []string{"orders", "1", "2", "3", "1", "2", "3"}, names, "brokers, and their loggers")
		names, _ = list(1, int8(kmsg.ConfigResourceTypeTopic))
		require.Equal(t, []string{"orders"}, names)
		_, code := list(1, 99)
		require.Equal(t, kerr.UnsupportedVersion.Code, code)
	})
}
