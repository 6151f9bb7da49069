package configs

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
)

// Older versions set the same two configs on the topic, and theirs are removed when a client looks for its group.
func TestTheOffsetsTopicKeepsTheConfigsOfItsCreator(t *testing.T) {
	for _, unclean := range []string{"false", "true"} {
		brokertest.Virtual(t, func(t *testing.T) {
			c := brokertest.Start(t, brokersim.Brokers(2), brokersim.Coordinators(1))
			admin := kadm.NewClient(clustertest.Client(t, c))
			configs := map[string]*string{"min.insync.replicas": new("2"), "unclean.leader.election.enable": &unclean}
			_, err := admin.CreateTopic(t.Context(), 1, 2, configs, metadata.OffsetsTopic)
			require.NoError(t, err)
			_, err = admin.CreateTopic(t.Context(), 1, 2, nil, metadata.OffsetsTopic)
			require.ErrorIs(t, err, kerr.TopicAlreadyExists)
			require.NoError(t, admin.FindGroupCoordinators(t.Context(), "billing").Error())
			c.Must(clustertest.MetadataPropagated)
			described := byName(t)(admin.DescribeTopicConfigs(t.Context(), metadata.OffsetsTopic))
			for name, want := range map[string]string{"min.insync.replicas": "2", "unclean.leader.election.enable": unclean, "cleanup.policy": "compact"} {
				require.Equal(t, []any{want, kmsg.ConfigSourceDynamicTopicConfig}, []any{*described[name].Value, described[name].Source}, name)
			}
		})
	}
}

func TestStrict_StartsWithTheConfigsThatKafkaStartsWith(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Strict(), brokersim.BrokerConfig(
			"file.delete.delay.ms=1", "group.share.persister.class.name=", "share.coordinator.state.topic.num.partitions=1"))
		require.Len(t, c.Warnings(), 1)
		require.Contains(t, c.Warnings()[0], `"file.delete.delay.ms" belongs to topics`)
		_, err := kadm.NewClient(clustertest.Client(t, c)).CreateTopic(t.Context(), -1, -1, nil, metadata.ShareStateTopic)
		require.NoError(t, err, "without a persister, share groups need no three brokers")
	})
}

func TestStrict_KafkasTimingsAreDescribedAsDefaults(t *testing.T) {
	config, err := metadata.NewKafkaTimedConfig(map[string]string{"group.share.assignment.interval.ms": "2000"})
	require.NoError(t, err)
	synonyms := map[string][]metadata.ConfigSynonym{}
	for _, e := range config.DescribeGroup(nil) {
		synonyms[e.Name] = e.Synonyms
	}
	for name, want := range map[string][]metadata.ConfigSynonym{
		"consumer.assignment.interval.ms": {{Name: "group.consumer.assignment.interval.ms", Value: "1000", Source: metadata.DefaultSource}},
		"share.auto.offset.reset":         {{Name: "share.auto.offset.reset", Value: "latest", Source: metadata.DefaultSource}},
		"share.assignment.interval.ms": {
			{Name: "group.share.assignment.interval.ms", Value: "2000", Source: metadata.StaticSource},
			{Name: "group.share.assignment.interval.ms", Value: "1000", Source: metadata.DefaultSource},
		},
	} {
		require.Equal(t, want, synonyms[name], name)
	}
}

func TestStrict_ANewInternalTopicIsEmpty(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Coordinators(1), brokersim.Strict(), brokersim.Topic("orders", 1, 1), brokersim.BrokerConfig("offsets.topic.num.partitions=1"))
		admin := kadm.NewClient(clustertest.Client(t, c))
		var offsets kadm.Offsets
		offsets.AddOffset("orders", 0, 7, -1)
		require.NoError(t, admin.CommitAllOffsets(t.Context(), "billing", offsets))
		require.EqualValues(t, 1, c.Partition(metadata.OffsetsTopic, 0).HighWatermark, "the commit is the only record")

		first := c.Leader(metadata.OffsetsTopic, 0)
		require.NoError(t, first.Stop())
		fetched, err := kadm.NewClient(clustertest.ClientWithout(t, c, first)).FetchOffsets(t.Context(), "billing")
		require.NoError(t, err)
		require.EqualValues(t, 7, fetched["orders"][0].At)
	})
}

func TestErrorsThatProgramsMatchAreKafkas(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1), brokersim.BrokerConfig("offsets.topic.num.partitions=1"))
		client := clustertest.Client(t, c)
		created, err := kadm.NewClient(client).CreateTopics(t.Context(), 1, 1, nil, "orders", "__cluster_metadata")
		require.NoError(t, err)
		require.Equal(t, "Topic 'orders' already exists.", created["orders"].ErrMessage)
		require.ErrorIs(t, created["__cluster_metadata"].Err, kerr.InvalidRequest)

		described, err := (&kmsg.DescribeGroupsRequest{Groups: []string{"billing"}}).RequestWith(t.Context(), client)
		require.NoError(t, err)
		require.Equal(t, "Group billing not found.", *described.Groups[0].ErrorMessage)
		deleted, err := (&kmsg.DeleteGroupsRequest{Groups: []string{"billing"}}).RequestWith(t.Context(), client)
		require.NoError(t, err)
		require.Equal(t, "Group billing not found.", *deleted.Groups[0].ErrorMessage)
	})
}

func TestStrict_BrokerConfigsAreSetAndListedWhereKafkaHasThem(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Strict())
		admin := kadm.NewClient(clustertest.Client(t, c))
		set := func(name, value string, broker ...int32) error {
			return alterError(admin.AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{{Name: name, Value: &value}}, broker...))
		}
		require.ErrorIs(t, set("ssl.truststore.type", "PEM", 1), kerr.InvalidRequest)
		require.ErrorIs(t, set("listener.name.inside.ssl.truststore.type", "PEM"), kerr.InvalidRequest)
		require.NoError(t, set("listener.name.inside.ssl.truststore.type", "PEM", 1))
		require.NoError(t, set("listener.name.inside.max.connections", "100"))

		require.NoError(t, set("leader.replication.throttled.rate", "100", 1))
		c.Must(clustertest.MetadataPropagated)
		described := byName(t)(admin.DescribeBrokerConfigs(t.Context(), 1))
		require.Contains(t, described, "leader.replication.throttled.rate")
		require.NotContains(t, described, "follower.replication.throttled.rate")
	})
}
