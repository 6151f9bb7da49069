package metadata

import (
	"fmt"
	"maps"
	"math"
	"math/big"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// otherValue returns a valid value of a config other than its default.
func otherValue(d ConfigDef) string {
	switch {
	case d.Name == "compression.type":
		return "lz4"
	case d.Name == "group.consumer.assignors":
		return "range"
	case d.Name == "group.consumer.migration.policy":
		return "disabled"
	case d.Name == "share.auto.offset.reset":
		return "earliest"
	case d.Name == "share.isolation.level":
		return "read_committed"
	case strings.HasSuffix(d.Name, "lock.duration.ms"), strings.HasSuffix(d.Name, "record.locks"):
		return "1234"
	case d.Name == "replica.selector.class":
		return RackAwareSelector
	case strings.HasSuffix(d.Name, "throttled.replicas"):
		return "0:1"
	case strings.HasSuffix(d.Name, "cleanup.policy"):
		return "compact, delete"
	case strings.HasSuffix(d.Name, "timestamp.type"):
		return "LogAppendTime"
	case d.Name == "group.coordinator.rebalance.protocols":
		return "classic"
	case d.Name == "max.connections.per.ip.overrides":
		return "[::1]:5"
	case d.Name == "fetch.max.bytes":
		return "2000"
	case d.Type == DoubleConfig:
		return "0.25"
	case d.Type == BoolConfig && d.Default == "true":
		return "FALSE"
	case d.Type == BoolConfig:
		return "true"
	default:
		return " 100 "
	}
}

func changedFields(a, b any) (names []string) {
	x, y := reflect.ValueOf(a), reflect.ValueOf(b)
	for i := range x.NumField() {
		f := x.Type().Field(i)
		if f.IsExported() && !reflect.DeepEqual(x.Field(i).Interface(), y.Field(i).Interface()) {
			names = append(names, f.Name)
		}
	}
	return names
}

// Every config sets one field, and every field is set by one config.
func TestEveryConfigHasItsField(t *testing.T) {
	topicFields, brokerFields := map[string]string{}, map[string]string{}
	for _, d := range configDefs {
		require.NotEmpty(t, d.Doc, d.Name)
		if d.Accepts == d.Default {
			continue // it accepts only one value
		}
		if d.Scope == TopicScope {
			changed := defaultConfig.TopicDefaults
			require.True(t, d.setTopic(&changed, otherValue(d)), d.Name)
			fields := changedFields(defaultConfig.TopicDefaults, changed)
			require.Len(t, fields, 1, d.Name)
			require.Empty(t, topicFields[fields[0]], "%s and %s set the same field", d.Name, topicFields[fields[0]])
			topicFields[fields[0]] = d.Name
			continue
		}
		c := *defaultConfig
		require.True(t, d.setBroker(&c, otherValue(d)), d.Name)
		fields := slices.Concat(changedFields(*defaultConfig, c), changedGroupFields("default ", defaultConfig.groupDefaults, c.groupDefaults),
			changedGroupFields("min ", defaultConfig.groupMin, c.groupMin), changedGroupFields("max ", defaultConfig.groupMax, c.groupMax))
		require.Len(t, fields, 1, d.Name)
		if fields[0] == "TopicDefaults" {
			continue
		}
		require.Empty(t, brokerFields[fields[0]], "%s and %s set the same field", d.Name, brokerFields[fields[0]])
		brokerFields[fields[0]] = d.Name
	}
	require.Len(t, topicFields, reflect.TypeFor[TopicConfig]().NumField())
	exported := 0
	for i := range reflect.TypeFor[BrokerConfig]().NumField() {
		if reflect.TypeFor[BrokerConfig]().Field(i).IsExported() {
			exported++
		}
	}
	maps.DeleteFunc(brokerFields, func(field, _ string) bool { return strings.Contains(field, " ") }) // those of groups
	require.Len(t, brokerFields, exported-2, "all but TopicDefaults and Likeness")
}

func TestDefaultsSuitOneProcess(t *testing.T) {
	c, err := NewBrokerConfig(nil)
	require.NoError(t, err)
	require.Equal(t, time.Second, c.SessionTimeout)
	require.Equal(t, 200*time.Millisecond, c.HeartbeatInterval)
	require.Equal(t, 2*time.Second, c.ReplicaLagTimeMax)
	require.Equal(t, 500*time.Millisecond, c.ReplicaFetchWaitMax)
	require.Equal(t, 1048588, c.TopicDefaults.MaxMessageBytes)
	require.Equal(t, 100<<20, c.SocketRequestMaxBytes)
	require.Equal(t, 1, c.TopicDefaults.MinInsyncReplicas)
	require.False(t, c.TopicDefaults.UncleanLeaderElection)
	require.Equal(t, time.Duration(math.MaxInt64), c.TopicDefaults.FlushInterval)
	require.True(t, c.TopicDefaults.CleanupPolicy.Delete())
	require.False(t, c.TopicDefaults.CleanupPolicy.Compact())

	k, err := NewBrokerConfig(KafkaTimings())
	require.NoError(t, err)
	require.Equal(t, 9*time.Second, k.SessionTimeout)
	require.Equal(t, 2*time.Second, k.HeartbeatInterval)
	require.Equal(t, 30*time.Second, k.ReplicaLagTimeMax)
	require.Equal(t, 3*time.Second, k.GroupInitialDelay)
	require.Equal(t, MembershipConfig{45 * time.Second, 5 * time.Second, time.Second, 200}, k.groupDefaults.Share.MembershipConfig)
	require.Len(t, KafkaTimings(), 13)
}

func TestTopicConfigOverridesBrokerConfigAndDefault(t *testing.T) {
	c, err := NewBrokerConfig(map[string]string{"message.max.bytes": "5000", "min.insync.replicas": "2"})
	require.NoError(t, err)
	topic := c.Topic(map[string]string{"max.message.bytes": "77", "segment.bytes": "not a number", "unheard.of": "1"})
	require.Equal(t, 77, topic.MaxMessageBytes)
	require.Equal(t, 2, topic.MinInsyncReplicas)
	require.Equal(t, 1<<30, topic.SegmentBytes)
	require.Equal(t, 5000, c.Topic(nil).MaxMessageBytes)
	require.Equal(t, c.Topic(nil).Retention, topic.Retention)
}

func TestWrongConfigsAreNamed(t *testing.T) {
	for _, c := range []struct{ name, value, says string }{
		{"segment.bytes", "12kB", `invalid config: segment.bytes="12kB", accepted is a whole number from 14 to 2147483647`},
		{"segment.bytes", "13", "from 14 to 2147483647"},
		{"segment.bytes", "2147483648", "from 14 to 2147483647"},
		{"flush.messages", "0", "from 1 to "},
		{"min.insync.replicas", "0", "from 1 to "},
		{"unclean.leader.election.enable", "maybe", "true or false"},
		{"cleanup.policy", "compact;delete", "accepted is delete"},
		{"compression.type", "brotli", `compression.type="brotli", accepted is producer or uncompressed or gzip or snappy or lz4 or zstd`},
		{"message.timestamp.type", "createtime", "CreateTime or LogAppendTime"},
		{"retenton.ms", "1", `"retenton.ms" is not known`},
		{"num.partitions", "1", `"num.partitions" belongs to brokers`},
	} {
		err := ValidateTopicConfigs(map[string]string{c.name: c.value})
		require.ErrorIs(t, err, ErrInvalidConfig)
		require.ErrorContains(t, err, c.says)
	}
	for _, c := range []struct{ name, value, says string }{
		{"segment.bytes", "1000", `its default for it is "log.segment.bytes"`},
		{"broker.session.timeout.ms", "1s", "from 1 to "},
		{"broker.session.timeout.ms", "150", "broker.heartbeat.interval.ms=200 is too long for broker.session.timeout.ms=150"},
		{"replica.lag.time.max.ms", "400", "replica.fetch.wait.max.ms=500 is too long for replica.lag.time.max.ms=400"},
		{"log.flush.interval.messages", "", "from 1 to "},
		{"zookeeper.connect", "x", "brokersim lacks"},
		{"leader.imbalance.per.broker.percentage", "101", "from 0 to 100"},
	} {
		_, err := NewBrokerConfig(map[string]string{c.name: c.value})
		require.ErrorIs(t, err, ErrInvalidConfig, c.name)
		require.ErrorContains(t, err, strings.ReplaceAll(c.says, "its default for it", "a broker's default for it"))
	}
	require.NoError(t, ValidateBrokerConfig("replica.lag.time.max.ms", "400"))
	require.ErrorIs(t, ValidateBrokerConfig("replica.lag.time.max.ms", "x"), ErrInvalidConfig)
}

// Each config accepts its bounds, and rejects values beyond them with an error that names both bounds.
func TestEveryConfigEnforcesItsBounds(t *testing.T) {
	with := 0
	for _, def := range ConfigDefs() {
		var low, high string
		if n, _ := fmt.Sscanf(def.Accepts, "a whole number from %s to %s", &low, &high); n != 2 {
			if n, _ = fmt.Sscanf(def.Accepts, "a number from %s to %s", &low, &high); n != 2 {
				if def.Accepts != "any number" && def.Name != "compression.gzip.level" { // which has a gap at 0
					require.NotContains(t, []ConfigType{ShortConfig, IntConfig, LongConfig, DoubleConfig}, def.Type, "%s says %q", def.Name, def.Accepts)
				}
				continue
			}
		}
		with++
		validate := ValidateBrokerConfig
		if def.Scope == TopicScope {
			validate = ValidateTopicConfig
		}
		require.NoError(t, validate(def.Name, low))
		require.NoError(t, validate(def.Name, high))
		for bound, step := range map[string]int64{low: -1, high: 1} {
			n, ok := new(big.Int).SetString(strings.TrimSuffix(bound, ".5"), 10)
			require.True(t, ok, def.Accepts)
			beyond := n.Add(n, big.NewInt(step)).String()
			err := validate(def.Name, beyond)
			require.ErrorIs(t, err, ErrInvalidConfig, "%s=%s", def.Name, beyond)
			require.ErrorContains(t, err, fmt.Sprintf("%s=%q, accepted is %s", def.Name, beyond, def.Accepts))
		}
	}
	require.Greater(t, with, 50)
}

// The Raft log may hold values that only older versions accepted. They must still be readable, so that replay
// reaches the same decisions.
func TestRecordedConfigs_StayReadable(t *testing.T) {
	c, err := NewBrokerConfig(map[string]string{"num.partitions": "200000"})
	require.NoError(t, err)
	require.Equal(t, 200_000, c.NumPartitions)
	require.ErrorContains(t, ValidateBrokerConfig("num.partitions", "200000"), "from 1 to 10000")
}

func TestContradictoryTopicConfigsAreRejected(t *testing.T) {
	c := defaultConfig.TopicDefaults
	require.NoError(t, c.check())
	c.MinCompactionLag, c.MaxCompactionLag = 10, 9
	require.ErrorContains(t, c.check(), "above max.compaction.lag.ms")
}

func TestScaledStretchesEveryTimeout(t *testing.T) {
	c, err := NewBrokerConfig(map[string]string{"replica.lag.time.max.ms": "700"})
	require.NoError(t, err)
	s := c.Scaled(10)
	require.Equal(t, 7*time.Second, s.ReplicaLagTimeMax)
	require.Equal(t, 10*time.Second, s.SessionTimeout)
	require.Equal(t, 5*time.Second, s.ReplicaFetchWaitMax)
	require.Zero(t, s.GroupInitialDelay)
	require.Equal(t, 700*time.Millisecond, c.ReplicaLagTimeMax, "the original stays")
	require.Equal(t, time.Millisecond, c.Scaled(1e-9).SessionTimeout)
	require.Positive(t, c.Scaled(1e300).SessionTimeout)
	require.Equal(t, c, c.Scaled(math.NaN()))
	for _, e := range s.DescribeBroker() {
		if e.Name == "replica.lag.time.max.ms" {
			require.Equal(t, "7000", e.Value)
		}
	}
}

func find(t *testing.T, entries []ConfigEntry, name string) ConfigEntry {
	t.Helper()
	for _, e := range entries {
		if e.Name == name {
			return e
		}
	}
	t.Fatalf("no %s", name)
	return ConfigEntry{}
}

func TestDescribeSaysWhereAValueComesFrom(t *testing.T) {
	c, err := NewBrokerConfig(map[string]string{"message.max.bytes": "5000"})
	require.NoError(t, err)
	topic := c.DescribeTopic(map[string]string{"max.message.bytes": "77", "segment.bytes": "99"})
	require.Len(t, topic, 37)
	require.Equal(t, []ConfigSynonym{
		{"max.message.bytes", "77", TopicSource}, {"message.max.bytes", "5000", StaticSource}, {"message.max.bytes", "1048588", DefaultSource},
	}, find(t, topic, "max.message.bytes").Synonyms)
	require.Equal(t, ConfigEntry{
		Name: "segment.bytes", Value: "99", Type: IntConfig, Source: TopicSource, Doc: find(t, topic, "segment.bytes").Doc,
		Synonyms: []ConfigSynonym{{"segment.bytes", "99", TopicSource}, {"log.segment.bytes", "1073741824", DefaultSource}},
	}, find(t, topic, "segment.bytes"))
	require.Equal(t, DefaultSource, find(t, topic, "flush.messages").Source)

	broker := c.DescribeBroker()
	require.Equal(t, "5000", find(t, broker, "message.max.bytes").Value)
	require.Equal(t, StaticSource, find(t, broker, "message.max.bytes").Source)
	require.False(t, find(t, broker, "message.max.bytes").ReadOnly)
	require.True(t, find(t, broker, "num.partitions").ReadOnly)
	require.Equal(t, DefaultSource, find(t, broker, "num.partitions").Source)
}

func TestTopicNames(t *testing.T) {
	for _, name := range []string{"a", "orders", "A-b_c.9", "...", strings.Repeat("x", 249), "__consumer_offsets"} {
		require.NoError(t, ValidateTopicName(name), name)
	}
	for _, name := range []string{"", ".", "..", "a b", "a/b", "å", "a\x00", strings.Repeat("x", 250), strings.Repeat("é", 200)} {
		require.ErrorIs(t, ValidateTopicName(name), ErrInvalidTopic, name)
	}
	require.Equal(t, CollisionKey("a.b_c"), CollisionKey("a_b.c"))
}

func TestEffectiveMinISR(t *testing.T) {
	require.Equal(t, 2, EffectiveMinISR(2, 3))
	require.Equal(t, 1, EffectiveMinISR(2, 1), "never more than there are replicas (KIP-966)")
	require.Equal(t, 1, EffectiveMinISR(0, 3))
}
