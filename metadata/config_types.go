package metadata

import (
	"net/netip"
	"time"
)

// A ConfigType is the type of a config's values, with Kafka's number.
type ConfigType int8

// The types of configs that exist here.
const (
	BoolConfig     ConfigType = 1
	StringConfig   ConfigType = 2
	IntConfig      ConfigType = 3
	ShortConfig    ConfigType = 4
	LongConfig     ConfigType = 5
	DoubleConfig   ConfigType = 6
	ListConfig     ConfigType = 7
	ClassConfig    ConfigType = 8
	PasswordConfig ConfigType = 9
)

// A ConfigScope says whether a config belongs to topics, to brokers or to groups.
type ConfigScope int8

// The scopes, with the numbers of the resource types in Kafka's DescribeConfigs.
const (
	TopicScope  ConfigScope = 2
	BrokerScope ConfigScope = 4
	GroupScope  ConfigScope = 32
)

// A ConfigSource says where a config's value comes from, with Kafka's number.
type ConfigSource int8

// The sources that exist here; the first one takes precedence.
const (
	TopicSource      ConfigSource = 1 // set on the topic
	BrokerSource     ConfigSource = 2 // set on the broker, at run time
	AllBrokersSource ConfigSource = 3 // set for all brokers, at run time
	StaticSource     ConfigSource = 4 // set when the broker was started
	DefaultSource    ConfigSource = 5 // not set anywhere
	GroupSource      ConfigSource = 8 // set on the group; like TopicSource, it precedes the others
)

// A CleanupPolicy is the value of cleanup.policy: "delete", "compact", both with a comma between them, or
// "" to keep every record.
type CleanupPolicy string

// TopicConfig holds the configs of a topic that have an effect, resolved and typed. A negative
// retention means no limit.
type TopicConfig struct {
	CleanupPolicy          CleanupPolicy
	CompressionType        string        // "producer": batches stay as they were sent
	DeadLetters            bool          // share groups may write dead letters to the topic
	DeleteRetention        time.Duration // how long a compacted topic keeps tombstones
	FlushMessages          int64         // fsync after this many records
	FlushInterval          time.Duration // fsync a record after this long
	IndexIntervalBytes     int
	MaxCompactionLag       time.Duration
	MaxMessageBytes        int
	MaxDecompressedBytes   int           // of one record in a compressed batch
	LogAppendTime          bool          // message.timestamp.type=LogAppendTime
	TimestampBeforeMax     time.Duration // how old a record's timestamp may be
	TimestampAfterMax      time.Duration // how far ahead a record's timestamp may be
	MinCleanableDirtyRatio float64
	MinCompactionLag       time.Duration
	MinInsyncReplicas      int
	RetentionBytes         int64
	Retention              time.Duration
	SegmentBytes           int
	SegmentIndexBytes      int
	SegmentTime            time.Duration
	UncleanLeaderElection  bool
	LeaderThrottled        ThrottledReplicas
	FollowerThrottled      ThrottledReplicas
}

// BrokerConfig holds the configs of a broker that have an effect, resolved and typed. It must not be
// changed: everything that a cluster runs shares it.
type BrokerConfig struct {
	TopicDefaults TopicConfig // for topics that do not set a config themselves

	AutoCreateTopics         bool
	DefaultReplicationFactor int
	NumPartitions            int

	SessionTimeout    time.Duration // time without a heartbeat after which a broker is fenced
	HeartbeatInterval time.Duration

	ReplicaLagTimeMax    time.Duration // how long a follower may lag before it leaves the ISR
	ReplicaFetchWaitMax  time.Duration
	ReplicaFetchMaxBytes int // per partition

	LeaderThrottledRate   int64 // bytes per second
	FollowerThrottledRate int64
	NearestReplica        bool // consumers are sent to a replica in their rack

	AutoLeaderRebalance      bool
	LeaderImbalanceCheck     time.Duration
	LeaderImbalancePercent   int // per broker
	SocketRequestMaxBytes    int
	RetentionCheck           time.Duration
	CleanerBackoff           time.Duration
	CleanerDedupeBuffer      int64 // bytes
	ProducerIDExpiration     time.Duration
	GroupInitialDelay        time.Duration
	GroupMinSessionTimeout   time.Duration
	GroupMaxSessionTimeout   time.Duration
	GroupMaxSize             int
	OffsetsPartitions        int
	OffsetsReplicationFactor int
	OffsetsRetention         time.Duration
	OffsetsRetentionCheck    time.Duration
	OffsetMetadataMaxBytes   int

	TransactionsPartitions        int
	TransactionsReplicationFactor int
	TransactionsMinISR            int
	TransactionMaxTimeout         time.Duration
	TransactionTimeoutCheck       time.Duration
	TransactionalIDExpiration     time.Duration
	TransactionalIDCheck          time.Duration
	TransactionVerification       bool // with TV1, whether a leader verifies a transaction's first batch with the transaction coordinator

	MaxShareSessions            int
	ShareStatePartitions        int
	ShareStateReplicationFactor int
	ShareStateMinISR            int
	AutoCreateDeadLetterTopics  bool
	DeadLetterPrefix            string

	DeleteTopics           bool
	Cleaner                bool // logs are compacted
	ControlledShutdown     bool
	ConsumerProtocol       bool // groups may use the protocol of KIP-848
	FetchMaxBytes          int
	FetchSessionSlots      int
	MaxDescribedPartitions int
	ProducerIDCheck        time.Duration // 0 unless it is set
	OffsetsCommitTimeout   time.Duration

	// These decide how much of its quota an idle client may use at once.
	QuotaWindows, MutationWindows int
	QuotaWindow, MutationWindow   time.Duration

	// These limit the connections of clients.
	MaxIdle             time.Duration // 0 unless it is set; negative means no limit
	MaxConnections      int
	MaxConnectionsPerIP int
	MaxConnectionsByIP  map[netip.Addr]int // replaces MaxConnectionsPerIP
	MaxConnectionRate   int                // new connections in a second

	// The configs of a group that sets none, and the bounds of those that it may set.
	groupDefaults, groupMin, groupMax GroupConfig

	Likeness // the [StrictOptions]; the field keeps the former name of its type

	values map[string]string // text values of the configs that have an effect or were given; excludes dynamic configs
	given  map[string]bool   // configs that were set explicitly
	// kafkaTimed is nil unless the defaults are those of KafkaTimings. It holds the configs that have such a default.
	kafkaTimed map[string]bool
	configLayers
}

// StrictOptions holds the options that make a cluster behave as strictly as Kafka where brokersim is more lenient by
// default. They come from the cluster's options; no config sets them.
type StrictOptions struct {
	// Strict turns off every leniency toward clients that Kafka's brokers do not have. docs/comparison.md lists
	// them.
	Strict bool
	// OnlySilenceKills turns off the port probe, so a killed broker is fenced only when its session times out, as
	// in Kafka.
	OnlySilenceKills bool
}

// A ConfigEntry is one config as DescribeConfigs shows it.
type ConfigEntry struct {
	Name, Value string
	Type        ConfigType
	Source      ConfigSource
	ReadOnly    bool // cannot change at run time
	Null        bool // there is no value, or it is secret
	Sensitive   bool // the value is a secret, so no synonym has it either
	Doc         string
	Synonyms    []ConfigSynonym // every source that sets a value, in order of precedence
}

// A ConfigSynonym is the value that one source gives a config.
type ConfigSynonym struct {
	Name, Value string
	Source      ConfigSource
}
