package metadata

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// A ConfigDef defines one of Kafka's configs. Values are text, as everywhere in Kafka; where a
// config's name contains a unit, its value is in that unit.
type ConfigDef struct {
	Name         string
	Type         ConfigType
	Scope        ConfigScope
	Default      string // the default here
	KafkaDefault string // Kafka's default, which differs from ours where a real cluster needs other timings
	Dynamic      bool   // can change at run time, here as in Kafka
	Accepts      string // human-readable description of the accepted values
	Doc          string
	Broker       string // for a config of topics or groups: the broker config that holds its default, if there is one
	NoEffect     bool   // the config is stored and described, but brokersim does not act on it
	Instead      string // with NoEffect: the option to use instead, if there is one
	Internal     bool   // the config is described only where it is set

	edition          ConfigEdition     // the first edition that has this config
	formerly         func(string) bool // if set, which of today's values the editions before kafka4Edition accepted
	null             bool              // whether it has no default, not even an empty one
	repeats          bool              // whether it is a list whose duplicates DescribeConfigs keeps
	long             bool              // whether its value may be as long as Kafka allows
	onlyIfSet        bool              // whether its default is only described, and not stored in its field
	timing           bool              // whether this is a timeout of the protocol between nodes, which Scaled multiplies
	affectsDecisions bool              // whether the coordinator's decisions depend on this broker config
	setTopic         func(*TopicConfig, string) bool
	setBroker        func(*BrokerConfig, string) bool
	setGroup         func(*GroupConfig, string) bool
	withinBounds     func(*BrokerConfig, *GroupConfig) bool // for a config of groups: whether the broker's bounds allow its value
}

const (
	maxInt  = math.MaxInt32
	maxLong = math.MaxInt64
	forever = "9223372036854775807"
	oneDay  = "86400000"
	oneWeek = "604800000"
	noLimit = "-1"

	// smallestProduce is the approximate size of a request that produces one record, in bytes, rounded down.
	smallestProduce = 100
)

// configDefs is the table of the topic and broker configs that have an effect. Kafka's other configs are in
// configs_kafka.txt, and those of groups in group_config_defs.go. No code outside this package parses or checks a config.
var configDefs = slices.Concat(
	withFormerValues(namesPoliciesOnce, topicConfig("cleanup.policy", "log.cleanup.policy", cleanupPolicies, "delete",
		func(c *TopicConfig) *CleanupPolicy { return &c.CleanupPolicy },
		"What happens to old records: delete removes segments according to the retention configs, and compact keeps the last record of each key. The two can be combined. An empty list keeps everything.")),
	topicConfig("compression.type", "compression.type",
		oneOf("producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"), "producer",
		func(c *TopicConfig) *string { return &c.CompressionType },
		"How batches are compressed in the log: producer keeps the producer's compression, and any other value makes the leader recompress."),
	topicConfig("delete.retention.ms", "log.cleaner.delete.retention.ms", millis(LongConfig, 0), oneDay,
		func(c *TopicConfig) *time.Duration { return &c.DeleteRetention },
		"How long compaction keeps a tombstone once no older value is left."),
	topicConfig("flush.messages", "log.flush.interval.messages", integers[int64](LongConfig, 1, maxLong), forever,
		func(c *TopicConfig) *int64 { return &c.FlushMessages },
		"Number of records after which the log is synced to disk; 1 syncs before every ack."),
	topicConfig("flush.ms", "log.flush.interval.ms", millis(LongConfig, 0), forever,
		func(c *TopicConfig) *time.Duration { return &c.FlushInterval },
		"Time after which a record is synced to disk."),
	topicConfig("index.interval.bytes", "log.index.interval.bytes", integers[int](IntConfig, 0, maxInt), "4096",
		func(c *TopicConfig) *int { return &c.IndexIntervalBytes },
		"Distance between two entries of the offset index."),
	topicConfig("max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms", millis(LongConfig, 1), forever,
		func(c *TopicConfig) *time.Duration { return &c.MaxCompactionLag },
		"Age of a segment's first record at which the log is compacted even if little of it is dirty. The active segment is rolled at the same age."),
	topicConfig("max.message.bytes", "message.max.bytes", integers[int](IntConfig, 0, maxInt), "1048588",
		func(c *TopicConfig) *int { return &c.MaxMessageBytes },
		"The largest batch, as compressed by the producer."),
	topicConfig("message.timestamp.type", "log.message.timestamp.type", timestampTypes, "CreateTime",
		func(c *TopicConfig) *bool { return &c.LogAppendTime },
		"Whether a record's timestamp is set by the producer, or by the leader at the append."),
	topicConfig("message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms", millis(LongConfig, 0), forever,
		func(c *TopicConfig) *time.Duration { return &c.TimestampBeforeMax },
		"How far a producer's timestamp may lie in the past."),
	topicConfig("message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms", millis(LongConfig, 0), "3600000",
		func(c *TopicConfig) *time.Duration { return &c.TimestampAfterMax },
		"How far a producer's timestamp may lie in the future."),
	topicConfig("min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio", ratio(0, 1), "0.5",
		func(c *TopicConfig) *float64 { return &c.MinCleanableDirtyRatio },
		"Share of the log that must be dirty before it is compacted."),
	topicConfig("min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms", millis(LongConfig, 0), "0",
		func(c *TopicConfig) *time.Duration { return &c.MinCompactionLag },
		"Minimum time that a record stays uncompacted. A segment is compacted only when its newest record has this age."),
	usedByCoordinator(topicConfig("min.insync.replicas", "min.insync.replicas", integers[int](IntConfig, 1, maxInt), "1",
		func(c *TopicConfig) *int { return &c.MinInsyncReplicas },
		"Replicas that must be in sync for acks=all and for anything to be committed; never more than there are replicas.")),
	withFormerValues(atLeast(-1), topicConfig("retention.bytes", "log.retention.bytes", integers[int64](LongConfig, math.MinInt64, maxLong), noLimit,
		func(c *TopicConfig) *int64 { return &c.RetentionBytes },
		"Size of a partition's log above which old segments are deleted; a negative size means no limit.")),
	anyNegativeDefault(topicConfig("retention.ms", "log.retention.ms", millis(LongConfig, -1), oneWeek,
		func(c *TopicConfig) *time.Duration { return &c.Retention },
		"Age above which segments are deleted; -1 means no limit.")),
	topicConfig("segment.bytes", "log.segment.bytes", integers[int](IntConfig, 14, maxInt), "1073741824",
		func(c *TopicConfig) *int { return &c.SegmentBytes },
		"Size of a segment file. Kafka requires at least 1 MiB; smaller sizes are accepted here so that a test can make a log roll."),
	withFormerValues(atLeast(8), topicConfig("segment.index.bytes", "log.index.size.max.bytes", integers[int](IntConfig, 4, maxInt), "10485760",
		func(c *TopicConfig) *int { return &c.SegmentIndexBytes },
		"Size of a segment's offset index; a full index rolls the segment.")),
	topicConfig("segment.ms", "log.roll.ms", millis(LongConfig, 1), oneWeek,
		func(c *TopicConfig) *time.Duration { return &c.SegmentTime },
		"Age at which a segment is rolled though it is not full."),
	usedByCoordinator(topicConfig("unclean.leader.election.enable", "unclean.leader.election.enable", booleans, "false",
		func(c *TopicConfig) *bool { return &c.UncleanLeaderElection },
		"Elect any live replica when no eligible one is left. The partition becomes available, but acknowledged records may be lost.")),
	throttlesEdition.markIntroduced(replicasConfig("leader.replication.throttled.replicas",
		func(c *TopicConfig) *ThrottledReplicas { return &c.LeaderThrottled },
		"The replicas to which leader.replication.throttled.rate applies.")),
	throttlesEdition.markIntroduced(replicasConfig("follower.replication.throttled.replicas",
		func(c *TopicConfig) *ThrottledReplicas { return &c.FollowerThrottled },
		"The replicas to which follower.replication.throttled.rate applies.")),

	brokerConfig("auto.create.topics.enable", booleans, "true",
		func(c *BrokerConfig) *bool { return &c.AutoCreateTopics },
		"Asking for the metadata of an unknown topic creates it."),
	usedByCoordinator(brokerConfig("default.replication.factor", integers[int](IntConfig, 1, math.MaxInt16), "1",
		func(c *BrokerConfig) *int { return &c.DefaultReplicationFactor },
		"Replication factor of a topic that is created without one.")),
	usedByCoordinator(brokerConfig("num.partitions", partitionCounts, "1",
		func(c *BrokerConfig) *int { return &c.NumPartitions },
		"Partition count of a topic that is created without one.")),
	brokerTiming("broker.session.timeout.ms", millis(IntConfig, 1), "1000", "9000",
		func(c *BrokerConfig) *time.Duration { return &c.SessionTimeout },
		"Time without a heartbeat after which a broker is fenced."),
	brokerTiming("broker.heartbeat.interval.ms", millis(IntConfig, 1), "200", "2000",
		func(c *BrokerConfig) *time.Duration { return &c.HeartbeatInterval },
		"How often a broker sends a heartbeat."),
	brokerTiming("replica.lag.time.max.ms", millis(LongConfig, 1), "2000", "30000",
		func(c *BrokerConfig) *time.Duration { return &c.ReplicaLagTimeMax },
		"How long a follower may be behind before it leaves the ISR."),
	brokerTiming("replica.fetch.wait.max.ms", backoffMillis(IntConfig), "500", "500",
		func(c *BrokerConfig) *time.Duration { return &c.ReplicaFetchWaitMax },
		"How long a leader may hold a follower's fetch when there is nothing new."),
	brokerConfig("replica.fetch.max.bytes", integers[int](IntConfig, 0, maxInt), "1048576",
		func(c *BrokerConfig) *int { return &c.ReplicaFetchMaxBytes },
		"Bytes that a follower asks for, per partition."),
	throttlesEdition.markIntroduced(dynamic(brokerConfig("leader.replication.throttled.rate", integers[int64](LongConfig, 0, maxLong), forever,
		func(c *BrokerConfig) *int64 { return &c.LeaderThrottledRate },
		"Bytes per second that a broker's throttled replicas send; only followers outside the ISR are held back."))),
	throttlesEdition.markIntroduced(dynamic(brokerConfig("follower.replication.throttled.rate", integers[int64](LongConfig, 0, maxLong), forever,
		func(c *BrokerConfig) *int64 { return &c.FollowerThrottledRate },
		"Bytes per second that a broker's throttled replicas fetch; only followers outside the ISR are held back."))),
	brokerConfig("replica.selector.class", replicaSelectors, "",
		func(c *BrokerConfig) *bool { return &c.NearestReplica },
		"Whether consumers read from the leader, or from an in-sync replica in their own rack."),
	brokerConfig("auto.leader.rebalance.enable", booleans, "true",
		func(c *BrokerConfig) *bool { return &c.AutoLeaderRebalance },
		"Give leadership back to the preferred replicas from time to time."),
	brokerConfig("leader.imbalance.check.interval.seconds", durations(LongConfig, time.Second, 1), "300",
		func(c *BrokerConfig) *time.Duration { return &c.LeaderImbalanceCheck },
		"How often the leader imbalance is checked."),
	brokerConfig("leader.imbalance.per.broker.percentage", integers[int](IntConfig, 0, 100), "10",
		func(c *BrokerConfig) *int { return &c.LeaderImbalancePercent },
		"Percentage of a broker's preferred partitions that other brokers may lead before leadership is rebalanced."),
	brokerConfig("socket.request.max.bytes", integers[int](IntConfig, smallestProduce, maxInt), "104857600",
		func(c *BrokerConfig) *int { return &c.SocketRequestMaxBytes },
		"The largest request; a larger one closes the connection."),
	brokerConfig("log.retention.check.interval.ms", millis(LongConfig, 1), "300000",
		func(c *BrokerConfig) *time.Duration { return &c.RetentionCheck },
		"How often logs are checked for segments that exceed the retention time or size."),
	withFormerValues(atLeast(1), dynamic(brokerConfig("log.cleaner.backoff.ms", backoffMillis(LongConfig), "15000",
		func(c *BrokerConfig) *time.Duration { return &c.CleanerBackoff },
		"How long the cleaner waits when it finds no log to compact."))),
	dynamic(brokerConfig("log.cleaner.dedupe.buffer.size", integers[int64](LongConfig, 1, maxLong), "134217728",
		func(c *BrokerConfig) *int64 { return &c.CleanerDedupeBuffer },
		"Memory for the cleaner's key map, in bytes: 24 per key, allocated when needed. A log with more keys takes several passes.")),
	dynamic(brokerConfig("producer.id.expiration.ms", millis(IntConfig, 1), oneDay,
		func(c *BrokerConfig) *time.Duration { return &c.ProducerIDExpiration },
		"How long an idle producer's sequence numbers are remembered.")),
	brokerTiming("group.initial.rebalance.delay.ms", millis(IntConfig, 0), "0", "3000",
		func(c *BrokerConfig) *time.Duration { return &c.GroupInitialDelay },
		"How long the first join of a group waits for others."),
	brokerConfig("group.min.session.timeout.ms", millis(IntConfig, 0), "6000",
		func(c *BrokerConfig) *time.Duration { return &c.GroupMinSessionTimeout },
		"The shortest session that a group member may ask for."),
	brokerConfig("group.max.session.timeout.ms", millis(IntConfig, 1), "1800000",
		func(c *BrokerConfig) *time.Duration { return &c.GroupMaxSessionTimeout },
		"The longest session that a group member may ask for."),
	brokerConfig("group.max.size", integers[int](IntConfig, 1, maxInt), "2147483647",
		func(c *BrokerConfig) *int { return &c.GroupMaxSize },
		"Maximum number of members in one group."),
	brokerConfig("offsets.topic.num.partitions", partitionCounts, "50",
		func(c *BrokerConfig) *int { return &c.OffsetsPartitions },
		"Partitions of __consumer_offsets, when it is made."),
	brokerConfig("offsets.topic.replication.factor", integers[int](ShortConfig, 1, math.MaxInt16), "3",
		func(c *BrokerConfig) *int { return &c.OffsetsReplicationFactor },
		"Replicas of __consumer_offsets; never more than there are brokers."),
	brokerConfig("offsets.retention.minutes", durations(IntConfig, time.Minute, 1), "10080",
		func(c *BrokerConfig) *time.Duration { return &c.OffsetsRetention },
		"How long a group without members keeps its committed offsets."),
	brokerConfig("offsets.retention.check.interval.ms", millis(LongConfig, 1), "600000",
		func(c *BrokerConfig) *time.Duration { return &c.OffsetsRetentionCheck },
		"How often committed offsets are checked for expiry."),
	brokerConfig("offset.metadata.max.bytes", integers[int](IntConfig, 0, maxInt), "4096",
		func(c *BrokerConfig) *int { return &c.OffsetMetadataMaxBytes },
		"Maximum size of the metadata string of a committed offset."),
	brokerConfig("transaction.state.log.num.partitions", partitionCounts, "50",
		func(c *BrokerConfig) *int { return &c.TransactionsPartitions },
		"Partitions of __transaction_state, when it is made."),
	brokerConfig("transaction.state.log.replication.factor", integers[int](ShortConfig, 1, math.MaxInt16), "3",
		func(c *BrokerConfig) *int { return &c.TransactionsReplicationFactor },
		"Replicas of __transaction_state; never more than there are brokers."),
	brokerConfig("transaction.state.log.min.isr", integers[int](IntConfig, 1, maxInt), "2",
		func(c *BrokerConfig) *int { return &c.TransactionsMinISR },
		"The min.insync.replicas of __transaction_state, when it is made; never more than it has replicas."),
	brokerConfig("transaction.max.timeout.ms", millis(IntConfig, 1), "900000",
		func(c *BrokerConfig) *time.Duration { return &c.TransactionMaxTimeout },
		"The longest transaction.timeout.ms that a producer may ask for."),
	brokerConfig("transaction.abort.timed.out.transaction.cleanup.interval.ms", millis(IntConfig, 1), "10000",
		func(c *BrokerConfig) *time.Duration { return &c.TransactionTimeoutCheck },
		"How often open transactions are checked for a timeout."),
	brokerConfig("transactional.id.expiration.ms", millis(IntConfig, 1), oneWeek,
		func(c *BrokerConfig) *time.Duration { return &c.TransactionalIDExpiration },
		"How long a transactional id is remembered after its last transaction."),
	brokerConfig("transaction.remove.expired.transaction.cleanup.interval.ms", millis(IntConfig, 1), "3600000",
		func(c *BrokerConfig) *time.Duration { return &c.TransactionalIDCheck },
		"How often transactional ids are checked for expiry."),
	dynamic(brokerConfig("transaction.partition.verification.enable", booleans, "true",
		func(c *BrokerConfig) *bool { return &c.TransactionVerification },
		"A leader verifies with the transaction coordinator that its partition is part of a transaction before it appends the first batch. Otherwise a late batch can cause a hanging transaction.")),
	switchConfigDefs,
	inScope(BrokerScope, groupConfigDefs),
	inScope(TopicScope, groupConfigDefs),
)

// topicConfig defines a topic config together with the broker config that is the default for topics
// that do not set it.
func topicConfig[T any](name, broker string, k valueParser[T], def string, field func(*TopicConfig) *T, doc string) []ConfigDef {
	d := ConfigDef{
		Name: name, Type: k.typ, Scope: TopicScope, Default: def, KafkaDefault: def, Dynamic: true, Accepts: k.accepts, Doc: doc,
		Broker:   broker,
		setTopic: func(c *TopicConfig, value string) bool { return k.parseInto(field(c), value) },
	}
	return append(dynamic(brokerConfig(broker, k, def, func(c *BrokerConfig) *T { return field(&c.TopicDefaults) },
		fmt.Sprintf("The default of %s. %s", name, doc))), d)
}

// anyNegativeDefault lets log.retention.ms, unlike retention.ms, take every negative number for no limit, as
// Kafka does.
func anyNegativeDefault(defs []ConfigDef) []ConfigDef {
	k, broker := millis(LongConfig, math.MinInt64), &defs[0]
	broker.Accepts, broker.formerly = k.accepts, atLeast(-1)
	broker.setBroker = func(c *BrokerConfig, value string) bool { return k.parseInto(&c.TopicDefaults.Retention, value) }
	return defs
}

// replicasConfig defines a topic config that lists replicas. Brokers have no default for it.
func replicasConfig(name string, field func(*TopicConfig) *ThrottledReplicas, doc string) []ConfigDef {
	k := throttledReplicas
	return []ConfigDef{{
		Name: name, Type: k.typ, Scope: TopicScope, Dynamic: true, Accepts: k.accepts, Doc: doc, long: true, repeats: true,
		setTopic: func(c *TopicConfig, value string) bool { return k.parseInto(field(c), value) },
	}}
}

// dynamic marks a broker config that can change at run time. Kafka lists its own in DynamicBrokerConfig.
func dynamic(defs []ConfigDef) []ConfigDef {
	defs[0].Dynamic = true
	return defs
}

// usedByCoordinator marks a broker config on which the coordinator's decisions depend.
func usedByCoordinator(defs []ConfigDef) []ConfigDef {
	defs[0].affectsDecisions = true
	return defs
}

func brokerConfig[T any](name string, k valueParser[T], def string, field func(*BrokerConfig) *T, doc string) []ConfigDef {
	return []ConfigDef{{
		Name: name, Type: k.typ, Scope: BrokerScope, Default: def, KafkaDefault: def, Accepts: k.accepts, Doc: doc,
		setBroker: func(c *BrokerConfig, value string) bool { return k.parseInto(field(c), value) },
	}}
}

// brokerTiming is a brokerConfig for a timeout between nodes, with a default that suits nodes that
// all run in one process.
func brokerTiming[T any](name string, k valueParser[T], def, kafka string, field func(*BrokerConfig) *T, doc string) []ConfigDef {
	defs := brokerConfig(name, k, def, field, doc)
	defs[0].KafkaDefault, defs[0].timing = kafka, true
	return defs
}
