package metadata

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// configured returns an image in which configs are set on resources.
func configured(of map[ConfigResource]map[string]string) *Image {
	var deltas []Delta
	for r, configs := range of {
		deltas = append(deltas, ResourceConfigured{r, configs})
	}
	return NewImage("").Apply(1, deltas)
}

func TestEachLayerTakesPrecedenceOverTheNext(t *testing.T) {
	const topic, broker = "retention.ms", "log.retention.ms"
	options, err := NewBrokerConfig(map[string]string{broker: "4"})
	require.NoError(t, err)
	im := configured(map[ConfigResource]map[string]string{BrokerResource(1): {broker: "2"}, AllBrokers: {broker: "3"}})

	one, two := options.In(im, 1), options.In(im, 2)
	require.Equal(t, 1*time.Millisecond, one.Topic(map[string]string{topic: "1"}).Retention)
	require.Equal(t, 2*time.Millisecond, one.Topic(nil).Retention)
	require.Equal(t, 3*time.Millisecond, two.Topic(nil).Retention)
	require.Equal(t, two, options.In(im, AnyBroker).In(im, 2))
	require.Equal(t, 4*time.Millisecond, options.Topic(nil).Retention, "the static config is unchanged")
	require.Equal(t, []ConfigSynonym{
		{topic, "1", TopicSource}, {broker, "2", BrokerSource}, {broker, "3", AllBrokersSource}, {broker, "4", StaticSource}, {broker, oneWeek, DefaultSource},
	}, find(t, one.DescribeTopic(map[string]string{topic: "1"}), topic).Synonyms)
	require.Equal(t, BrokerSource, find(t, one.DescribeBroker(), broker).Source)
	require.Equal(t, "3", find(t, two.DescribeBroker(), broker).Value)
	all := im.DescribeAllBrokers()
	require.Len(t, all, 1)
	require.Equal(t, []ConfigSynonym{{broker, "3", AllBrokersSource}}, all[0].Synonyms)

	// Deleting a config makes the next source take effect.
	im = im.Apply(2, []Delta{ResourceConfigured{BrokerResource(1), nil}})
	require.Equal(t, 3*time.Millisecond, one.In(im, 1).Topic(nil).Retention)
	im = im.Apply(3, []Delta{ResourceConfigured{AllBrokers, nil}})
	require.Same(t, options, one.In(im, 1))
}

// In returns the same BrokerConfig for a new image if no config has changed.
func TestConfigsAreResolvedOncePerChange(t *testing.T) {
	im := configured(map[ConfigResource]map[string]string{AllBrokers: {"log.retention.ms": "3"}})
	c := defaultConfig.In(im, 1)
	im = im.Apply(2, []Delta{ProducerIDsAllocated{1}})
	require.Same(t, c, c.In(im, 1))
	require.Zero(t, testing.AllocsPerRun(100, func() { c = c.In(im, 1) }))
	require.Same(t, defaultConfig, defaultConfig.In(NewImage(""), 1))
}

// What the coordinator recorded takes precedence over the options of a single node.
func TestRecordedOptions(t *testing.T) {
	options, err := NewBrokerConfig(map[string]string{"min.insync.replicas": "2", "message.max.bytes": "5"})
	require.NoError(t, err)
	require.Equal(t, map[string]string{
		"default.replication.factor": "1", "min.insync.replicas": "2", "num.partitions": "1", "unclean.leader.election.enable": "false",
	}, options.Deciding())
	im := configured(map[ConfigResource]map[string]string{OptionsResource: options.Deciding()})
	c := defaultConfig.In(im, AnyBroker)
	require.Equal(t, 2, c.TopicDefaults.MinInsyncReplicas)
	require.Equal(t, defaultConfig.TopicDefaults.MaxMessageBytes, c.TopicDefaults.MaxMessageBytes)
	require.Equal(t, []ConfigSynonym{{"min.insync.replicas", "2", StaticSource}, {"min.insync.replicas", "1", DefaultSource}},
		find(t, c.DescribeBroker(), "min.insync.replicas").Synonyms)
	require.Equal(t, DefaultSource, find(t, c.DescribeBroker(), "num.partitions").Source)
	require.Equal(t, defaultConfig.Deciding(), c.Deciding(), "the options are what they are")
}

// Kafka's brokers can change these configs at run time: DynamicBrokerConfig.ALL_DYNAMIC_CONFIGS.
func TestDynamicConfigsAreKafkas(t *testing.T) {
	own := map[string]bool{
		"log.cleaner.backoff.ms": true, "log.cleaner.dedupe.buffer.size": true, "producer.id.expiration.ms": true,
		"transaction.partition.verification.enable": true, "group.consumer.assignment.interval.ms": true,
		"group.share.assignment.interval.ms": true, "errors.deadletterqueue.auto.create.topics.enable": true, "errors.deadletterqueue.topic.name.prefix": true,
		"leader.replication.throttled.rate": true, "follower.replication.throttled.rate": true,
		"max.connections": true, "max.connections.per.ip": true, "max.connections.per.ip.overrides": true, "max.connection.creation.rate": true,
	}
	for _, d := range configDefs {
		if d.Scope == TopicScope {
			own[d.Broker] = true
			require.True(t, d.Dynamic, d.Name)
		}
	}
	for _, d := range configDefs {
		if d.Scope == BrokerScope {
			require.Equal(t, own[d.Name], d.Dynamic, d.Name)
		}
		require.False(t, d.Dynamic && d.timing, "%s would not be scaled", d.Name)
	}
}

// The older AlterConfigs, which replaces all configs, cannot delete the cluster-wide min.insync.replicas either.
func TestTheMinimumISRStaysSet(t *testing.T) {
	_, err := ResourceChange{AllBrokers, []ConfigChange{{Op: ClearConfigs}}}.Alter(map[string]string{minISR: "2"})
	require.ErrorIs(t, err, ErrInvalidConfig)
}

func TestConfigsAreAlteredTogetherOrNotAtAll(t *testing.T) {
	topic := ConfigResource{TopicScope, "orders"}
	was := map[string]string{"retention.ms": "5"}
	for _, c := range []struct {
		name    string
		on      ConfigResource
		changes []ConfigChange
		want    map[string]string
		err     error
		says    string
	}{
		{"set and delete", topic, []ConfigChange{{"segment.ms", SetConfig, "7"}, {"retention.ms", DeleteConfig, ""}}, map[string]string{"segment.ms": "7"}, nil, ""},
		{"delete an unknown config", topic, []ConfigChange{{"unheard.of", DeleteConfig, ""}}, was, nil, ""},
		{"append to the default", topic, []ConfigChange{{"cleanup.policy", AppendConfig, "compact"}}, map[string]string{"retention.ms": "5", "cleanup.policy": "delete,compact"}, nil, ""},
		{"append an existing element", topic, []ConfigChange{{"cleanup.policy", AppendConfig, "delete"}}, map[string]string{"retention.ms": "5", "cleanup.policy": "delete"}, nil, ""},
		{"subtract", topic, []ConfigChange{{"cleanup.policy", SetConfig, "delete,compact"}, {"cleanup.policy", SubtractConfig, "delete,x"}}, map[string]string{"retention.ms": "5", "cleanup.policy": "compact"}, nil, ""},
		{"append to a number", topic, []ConfigChange{{"segment.ms", AppendConfig, "7"}}, nil, ErrInvalidConfig, "is no list"},
		{"one wrong value", topic, []ConfigChange{{"segment.ms", SetConfig, "7"}, {"flush.ms", SetConfig, "soon"}}, nil, ErrInvalidConfig, "flush.ms"},
		{"a long value", topic, []ConfigChange{{"segment.ms", SetConfig, string(make([]byte, 1<<15))}}, nil, ErrInvalidConfig, "32768 bytes"},
		{"a broker config on a topic", topic, []ConfigChange{{"log.retention.ms", SetConfig, "7"}}, nil, ErrInvalidConfig, "belongs to brokers"},
		{"an unknown operation", topic, []ConfigChange{{"segment.ms", 5, "7"}}, nil, ErrInvalidRequest, "number 5"},
		{"all brokers", AllBrokers, []ConfigChange{{"retention.ms", DeleteConfig, ""}, {"min.insync.replicas", SetConfig, "2"}}, map[string]string{"min.insync.replicas": "2"}, nil, ""},
		{"min ISR on one broker", BrokerResource(1), []ConfigChange{{"min.insync.replicas", SetConfig, "2"}}, nil, ErrInvalidConfig, "set for all brokers"},
		{"replace all configs", topic, []ConfigChange{{Op: ClearConfigs}, {"segment.ms", SetConfig, "7"}}, map[string]string{"segment.ms": "7"}, nil, ""},
		{"delete the cluster-wide min ISR", AllBrokers, []ConfigChange{{"min.insync.replicas", DeleteConfig, ""}}, nil, ErrInvalidConfig, "not be deleted"},
		{"a static config", BrokerResource(1), []ConfigChange{{"retention.ms", DeleteConfig, ""}, {"num.partitions", SetConfig, "2"}}, nil, ErrInvalidRequest, "cannot change at run time"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := ResourceChange{c.on, c.changes}.Alter(was)
			require.Equal(t, map[string]string{"retention.ms": "5"}, was)
			if c.err != nil {
				require.ErrorIs(t, err, c.err)
				require.ErrorContains(t, err, c.says)
				return
			}
			require.NoError(t, err)
			require.Equal(t, c.want, got)
		})
	}
}

// Earlier releases stored these configs without obeying them.
func TestStoredConnectionLimitsOfZeroAreIgnored(t *testing.T) {
	options, err := NewBrokerConfig(map[string]string{"max.connections": "7"})
	require.NoError(t, err)
	zeros := map[string]string{"max.connections": "0", "max.connections.per.ip": "0", "max.connection.creation.rate": "0"}
	c := options.In(configured(map[ConfigResource]map[string]string{AllBrokers: {"max.connections.per.ip": "5"}, BrokerResource(1): zeros}), 1)
	require.Equal(t, []int{7, 5, maxInt}, []int{c.MaxConnections, c.MaxConnectionsPerIP, c.MaxConnectionRate})

	c = options.In(configured(map[ConfigResource]map[string]string{AllBrokers: zeros, BrokerResource(1): {"max.connections.per.ip.overrides": "10.0.0.1:1"}}), 1)
	require.Zero(t, c.MaxConnectionsPerIP, "with overrides, 0 admits only their addresses")

	stored, err := ResourceChange{AllBrokers, []ConfigChange{{"max.connections.per.ip", SetConfig, "0"}}}.Alter(nil)
	require.NoError(t, err, "an old Raft entry keeps its outcome")
	require.Equal(t, "0", stored["max.connections.per.ip"])
}
